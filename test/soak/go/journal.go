package main

// What others read.

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"unsafe"
)

var (
	journal *os.File
	guarded *store // nil: there is none.
)

func open(file, socket string) {
	var err error
	journal, err = os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	must(err)
	if socket != "" {
		connection, err := net.Dial("unix", socket)
		must(err)
		guarded = &store{Conn: connection, answers: bufio.NewReader(connection)}
	}
}

// now is in µs, by the clock of all journals: CLOCK_BOOTTIME.
func now() int64 {
	var at syscall.Timespec
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, 7, uintptr(unsafe.Pointer(&at)), 0)
	return at.Nano() / 1000
}

// say writes a line at once, so that a process that is killed leaves whole lines.
func say(at int64, words ...interface{}) {
	_, err := fmt.Fprintln(journal, append([]interface{}{at}, words...)...)
	must(err)
}

// store answers one question after the other.
type store struct {
	sync.Mutex
	net.Conn
	answers *bufio.Reader
}

func (s *store) ask(question ...interface{}) (answer, highest string) {
	s.Lock()
	defer s.Unlock()
	_, err := fmt.Fprintln(s, question...)
	must(err)
	line, err := s.answers.ReadString('\n')
	must(err)
	words := append(strings.Fields(line), "0")
	return words[0], words[1]
}
