package redlock

import (
	"syscall"
	"time"
	"unsafe"
)

const (
	clockMonotonic = 1
	clockBoottime  = 7
)

func read(clock uintptr) time.Duration {
	var at syscall.Timespec
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clock, uintptr(unsafe.Pointer(&at)), 0)
	return time.Duration(at.Nano())
}

// suspended returns how long the machine has been suspended since it booted.
func suspended() time.Duration {
	return read(clockBoottime) - read(clockMonotonic)
}
