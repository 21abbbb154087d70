//go:build unix && !linux

package redlock

import "syscall"

// Most of these systems support system calls only through their C library.

func readSocket(fd uintptr, to []byte) (int, error)    { return syscall.Read(int(fd), to) }
func writeSocket(fd uintptr, from []byte) (int, error) { return syscall.Write(int(fd), from) }
