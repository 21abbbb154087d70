//go:build unix

package redlock

import (
	"io"
	"net"
	"os"
	"syscall"
)

// direct lets the engine read and write without another goroutine. The callbacks for RawConn are created once, and exchange their data
// through fields, because a closure for each call would allocate.
type direct struct {
	raw syscall.RawConn

	onReadable func(fd uintptr) bool // For readSoon.

	onLook func(fd uintptr) // For readNow.
	found  bool

	onWritable func(fd uintptr) bool // For writeNow, under writeGuard.
	unwritten  []byte
}

// attach prepares direct access to a TCP or Unix connection.
func (s *socket) attach(conn net.Conn) {
	d := &s.direct
	d.raw, _ = conn.(syscall.Conn).SyscallConn() // It fails only for a connection that was never open.
	d.onReadable = s.fetch
	d.onLook = func(fd uintptr) { d.found = s.fetch(fd) }
	d.onWritable = func(fd uintptr) bool {
		if n, err := writeSocket(fd, d.unwritten); err == nil {
			d.unwritten = d.unwritten[n:]
		}
		return true
	}
}

// writeNow writes as much as it can without blocking, and returns the rest.
func (s *socket) writeNow(bytes []byte) []byte {
	d := &s.direct
	d.unwritten = bytes
	_ = d.raw.Write(d.onWritable)
	bytes, d.unwritten = d.unwritten, nil
	return bytes
}

// fetch reads without blocking, and returns false if there is nothing to read. Two goroutines may call it, so it reads
// under the guard to keep the bytes in order.
func (s *socket) fetch(fd uintptr) bool {
	s.guard.Lock()
	defer s.guard.Unlock()
	have := len(s.bytes)
	if have == cap(s.bytes) {
		s.bytes = append(make([]byte, 0, have+readSize), s.bytes...)
	}
	room := s.bytes[have:cap(s.bytes)]
	if len(room) > readSize {
		room = room[:readSize]
	}
	n, err := readSocket(fd, room)
	switch {
	case n > 0:
		s.bytes = s.bytes[:have+n]
	case err == syscall.EAGAIN || err == syscall.EINTR:
		return false
	case err != nil:
		s.err = err
	default:
		s.err = io.EOF
	}
	return true
}

// readSoon blocks until it has read some input or an error occurs.
func (s *socket) readSoon() error {
	err := s.direct.raw.Read(s.direct.onReadable)
	s.change(func() {
		if err != nil && s.err == nil {
			s.err = err
		}
		err = s.err
	})
	return err
}

func (s *socket) readNow() bool {
	return s.direct.raw.Control(s.direct.onLook) == nil && s.direct.found
}

// openAtOnce does not wait for the other end of a pipe.
func openAtOnce(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}
