//go:build !plan9

package redlock

import (
	"errors"
	"io"
	"syscall"
)

// errnos lists the errors that the library distinguishes, with their numbers in Winsock and WASI.
var errnos = []struct {
	err     error
	winsock syscall.Errno
	wasi    int32
}{
	{syscall.EACCES, 10013, 2},
	{syscall.ECONNREFUSED, 10061, 14},
	{syscall.ECONNRESET, 10054, 15},
	{syscall.ECONNABORTED, 10053, 15},
	{syscall.EHOSTUNREACH, 10065, 23},
	{syscall.EMFILE, 10024, 33},
	{syscall.ENETUNREACH, 10051, 40},
	{syscall.ENFILE, 0, 41},
	{syscall.ENOENT, 0, 44},
	{syscall.EPIPE, 0, 64},
	{io.EOF, 0, 64},
	{io.ErrUnexpectedEOF, 0, 64},
}

func errnoOf(err error) int32 {
	for _, each := range errnos {
		if errors.Is(err, each.err) || errors.Is(err, each.winsock) {
			return each.wasi
		}
	}
	return eio
}
