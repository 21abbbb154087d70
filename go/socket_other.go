//go:build !unix

package redlock

import (
	"net"
	"os"
)

// direct is empty: all bytes go through goroutines here.
type direct struct{}

func (s *socket) attach(net.Conn) {}

func (s *socket) writeNow(bytes []byte) []byte { return bytes }

// readSoon blocks until it has read some input or an error occurs.
func (s *socket) readSoon() error {
	var buffer [readSize]byte
	n, err := s.conn.Read(buffer[:])
	s.change(func() {
		s.bytes = append(s.bytes, buffer[:n]...)
		s.err = err
	})
	return err
}

func (s *socket) readNow() bool { return false }

func openAtOnce(name string) (*os.File, error) { return os.Open(name) }
