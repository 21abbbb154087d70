package redlock

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// The subset of WASI with which the library reads the environment, the settings file and credentials files.

const (
	badFile    = 8
	isFolder   = 31
	noFile     = 44
	noFunction = 52
	noAccess   = 2

	folder  = 3
	regular = 4

	root      = 3 // The descriptor of the only preopened directory, "/".
	firstFile = 16
)

// hasVolume reports whether a path of Windows begins with the root of a drive, or with the two backslashes of a UNC path.
func hasVolume(path string) bool {
	return strings.HasPrefix(path, `\\`) || len(path) > 2 && path[1] == ':' && (path[2] == '\\' || path[2] == '/')
}

// absolute prepares a path for the library, which has no working directory. On Windows, it also turns //server/share into
// \\server\share: see restored.
func absolute(path string) string {
	if onWindows() && hasVolume(path) {
		return path
	}
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}

// restored returns the path that the library has passed to open(). wasi-libc removes all leading slashes, and changes nothing else.
func restored(path string) string {
	switch {
	case onWindows() && hasVolume(path):
		return path
	case onWindows():
		return `\` + path // On the current drive.
	}
	return "/" + path
}

func environment() []string {
	var found []string
	if os.Getuid() != os.Geteuid() || os.Getgid() != os.Getegid() {
		return nil // A setuid or setgid program must ignore the environment of its caller.
	}
	for _, each := range os.Environ() {
		if !strings.HasPrefix(each, "REDLOCK_") {
			continue
		}
		if name, file, _ := strings.Cut(each, "="); name == "REDLOCK_CONFIG" && file != "" {
			each = name + "=" + absolute(file)
		}
		found = append(found, each+"\x00")
	}
	return found
}

func (e *engine) put32(at int32, value int) {
	binary.LittleEndian.PutUint32(e.memory()[uint32(at):], uint32(value))
}

func (e *engine) put64(at int32, value uint64) {
	binary.LittleEndian.PutUint64(e.memory()[uint32(at):], value)
}

func (e *engine) Xenviron_sizes_get(count, size int32) int32 { // The library calls this before Xenviron_get.
	e.environment = environment()
	e.put32(count, len(e.environment))
	e.put32(size, len(strings.Join(e.environment, "")))
	return 0
}

func (e *engine) Xenviron_get(list, text int32) int32 {
	for _, each := range e.environment {
		e.put32(list, int(text))
		list += 4
		text += int32(copy(e.memory()[uint32(text):], each))
	}
	return 0
}

func (e *engine) Xfd_prestat_get(fd, at int32) int32 {
	if fd != root {
		return badFile
	}
	e.put32(at, 0)
	e.put32(at+4, 1)
	return 0
}

func (e *engine) Xfd_prestat_dir_name(_, at, _ int32) int32 {
	e.memory()[uint32(at)] = '/'
	return 0
}

func errorNumber(err error) int32 {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, fs.ErrNotExist):
		return noFile
	case errors.Is(err, fs.ErrPermission):
		return noAccess
	}
	return eio
}

func (e *engine) Xpath_open(_, _, at, size, _ int32, _, _ int64, _, opened int32) int32 {
	file, err := openAtOnce(restored(string(e.memory()[uint32(at):][:size])))
	if err != nil {
		return errorNumber(err)
	}
	fd := int32(firstFile)
	for e.files[fd] != nil {
		fd++
	}
	e.files[fd] = file
	e.put32(opened, int(fd))
	return 0
}

func (e *engine) Xfd_read(fd, list, count, got int32) int32 {
	sum := 0
	for ; count > 0; count-- {
		at := binary.LittleEndian.Uint32(e.memory()[uint32(list):])
		size := binary.LittleEndian.Uint32(e.memory()[uint32(list+4):])
		n, err := e.files[fd].Read(e.memory()[at:][:size])
		if sum += n; err == io.EOF || err == nil && n < int(size) {
			break
		}
		if err != nil {
			if info, _ := e.files[fd].Stat(); info != nil && info.IsDir() {
				return isFolder
			}
			return errorNumber(err)
		}
		list += 8
	}
	e.put32(got, sum)
	return 0
}

func (e *engine) kind(fd int32) (fs.FileInfo, byte) {
	if fd == root {
		return nil, folder
	}
	info, err := e.files[fd].Stat()
	switch {
	case err != nil:
		return nil, 0
	case info.IsDir():
		return info, folder
	case info.Mode().IsRegular():
		return info, regular
	}
	return info, 0
}

func (e *engine) Xfd_filestat_get(fd, at int32) int32 {
	info, kind := e.kind(fd)
	if info == nil {
		return badFile
	}
	to := e.memory()[uint32(at):][:64]
	for i := range to {
		to[i] = 0
	}
	to[16] = kind
	e.put64(at+32, uint64(info.Size()))
	e.put64(at+48, uint64(info.ModTime().UnixNano()))
	return 0
}

func (e *engine) Xfd_fdstat_get(fd, at int32) int32 {
	_, kind := e.kind(fd)
	e.put64(at, uint64(kind))
	e.put64(at+8, 1<<64-1) // fs_rights_base: all operations are allowed.
	e.put64(at+16, 0)
	return 0
}

func (e *engine) Xfd_close(fd int32) int32 {
	if file := e.files[fd]; file != nil {
		_ = file.Close()
		delete(e.files, fd)
	}
	return 0
}

func (e *engine) Xfd_fdstat_set_flags(int32, int32) int32    { return 0 }
func (e *engine) Xfd_seek(int32, int64, int32, int32) int32  { return noFunction }
func (e *engine) Xfd_write(int32, int32, int32, int32) int32 { return badFile } // The library prints nothing.
func (e *engine) Xproc_exit(int32)                           { panic("the library exited") }
