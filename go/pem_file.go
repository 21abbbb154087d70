package redlock

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// pemFile has certificates or a key, and may be renewed while the program runs.
type pemFile struct {
	option string
	path   string // Empty if the option is not set.
	text   []byte
	about  os.FileInfo // Of the file that the text is from; nil until it has been read.
}

// refresh reads the file, and reports whether its text has changed. An error leaves the text as it was.
func (file *pemFile) refresh(limit int64) (bool, error) {
	again := file.about != nil
	if file.path == "" || again && !file.about.Mode().IsRegular() { // A pipe can be read only once.
		return false, nil
	}
	text, about, err := file.read(limit)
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
	file.text, file.about = text, about
	return changed, nil
}

func (file *pemFile) looksUnchanged() bool {
	now, err := os.Stat(file.path)
	return err == nil && os.SameFile(now, file.about) && now.Size() == file.about.Size() &&
		now.ModTime().Equal(file.about.ModTime())
}

func (file *pemFile) read(limit int64) ([]byte, os.FileInfo, error) {
	opened, err := openAtOnce(file.path)
	if err != nil {
		return nil, nil, err
	}
	defer opened.Close()
	about, err := opened.Stat()
	if err != nil {
		return nil, nil, err
	}
	// The engine renews leases by now, and must not wait for the writer of a pipe.
	if file.about != nil && !about.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("%s: not a regular file", file.path)
	}
	var text []byte
	if about.Size() <= limit {
		text, err = io.ReadAll(io.LimitReader(opened, limit+1)) // Pipes and devices have no size.
	}
	switch {
	case about.Size() > limit || int64(len(text)) > limit:
		err = fmt.Errorf("%s: larger than %d MiB", file.path, limit>>20)
	case err == nil && len(text) == 0 && about.Mode()&os.ModeNamedPipe != 0:
		err = fmt.Errorf("%s: a pipe without a writer", file.path)
	}
	return text, about, err
}
