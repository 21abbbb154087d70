//go:build !race

package redlock

import (
	"syscall"
	"unsafe"
)

// The sockets are non-blocking, so these calls bypass the scheduler. During an ordinary system call it may give the processor to another
// goroutine, and the engine would then queue behind all busy goroutines, possibly for longer than a lease lasts.

func readSocket(fd uintptr, to []byte) (int, error)    { return rawCall(syscall.SYS_READ, fd, to) }
func writeSocket(fd uintptr, from []byte) (int, error) { return rawCall(syscall.SYS_WRITE, fd, from) }

// rawCall needs a buffer that is not empty.
func rawCall(call, fd uintptr, buffer []byte) (int, error) {
	n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(&buffer[0])), uintptr(len(buffer)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
