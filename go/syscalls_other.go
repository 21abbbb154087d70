//go:build unix && (!linux || race)

package redlock

import "syscall"

// Most of these systems support system calls only through their C library.

// The race detector needs these ordinary calls on Linux, too: it learns from them that a release happens before the acquire of another
// client in the same program.

func readSocket(fd uintptr, to []byte) (int, error)    { return syscall.Read(int(fd), to) }
func writeSocket(fd uintptr, from []byte) (int, error) { return syscall.Write(int(fd), from) }
