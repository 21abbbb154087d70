package redlock

import (
	"errors"
	"io"
)

// Plan 9 has no error numbers, so only a closed connection is recognized.
func errnoOf(err error) int32 {
	const epipe = 64
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return epipe
	}
	return eio
}
