package redlock

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// pemFile is a file with certificates or a key, which may be replaced while the program runs.
type pemFile struct {
	option string
	path   string // Empty if the option is not set.
	text   []byte
	info   os.FileInfo // The file's metadata when text was read, or nil before the first read.
}

// refresh reads the file, and reports whether its text has changed. An error leaves the text as it was.
func (file *pemFile) refresh(limit int64) (bool, error) {
	again := file.info != nil
	if file.path == "" || again && !file.info.Mode().IsRegular() { // A pipe can be read only once.
		return false, nil
	}
	text, info, err := file.read(limit)
	if err != nil {
		if again && file.looksUnchanged() { // The program may have dropped its privileges.
			return false, nil
		}
		return false, fmt.Errorf("%s: %w", file.option, err)
	}
	if !filepath.IsAbs(file.path) { // The program may change its directory.
		file.path = absolute(file.path)
	}
	// Package pem would skip a block that has a byte order mark.
	text = bytes.ReplaceAll(text, []byte("\ufeff-----BEGIN "), []byte("\n-----BEGIN "))
	changed := !bytes.Equal(text, file.text)
	file.text, file.info = text, info
	return changed, nil
}

func (file *pemFile) looksUnchanged() bool {
	now, err := os.Stat(file.path)
	return err == nil && os.SameFile(now, file.info) && now.Size() == file.info.Size() &&
		now.ModTime().Equal(file.info.ModTime())
}

func (file *pemFile) read(limit int64) ([]byte, os.FileInfo, error) {
	opened, err := openAtOnce(file.path)
	if err != nil {
		return nil, nil, err
	}
	defer opened.Close()
	info, err := opened.Stat()
	if err != nil {
		return nil, nil, err
	}
	// During a reload the engine is renewing leases, so it must not wait for the writer of a pipe.
	if file.info != nil && !info.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("%s: not a regular file", file.path)
	}
	var text []byte
	if info.Size() <= limit {
		text, err = io.ReadAll(io.LimitReader(opened, limit+1)) // Pipes and devices have no size.
	}
	switch {
	case info.Size() > limit || int64(len(text)) > limit:
		err = fmt.Errorf("%s: larger than %d MiB", file.path, limit>>20)
	case err == nil && len(text) == 0 && info.Mode()&os.ModeNamedPipe != 0:
		err = fmt.Errorf("%s: a pipe without a writer", file.path)
	}
	return text, info, err
}
