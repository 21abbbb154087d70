package redlock

import (
	"encoding/binary"
	"syscall"
	"time"
)

// suspended returns a value that grows by the length of each suspension. Setting the wall clock does not affect it,
// because the system then adjusts the boot time too.
func suspended() time.Duration {
	text, err := syscall.Sysctl("kern.boottime")
	boot := append([]byte(text), make([]byte, 16)...) // Pad the result, because Sysctl strips a trailing zero byte.
	if err != nil {
		return 0
	}
	at := time.Now()
	seconds, micros := binary.LittleEndian.Uint64(boot), binary.LittleEndian.Uint32(boot[8:])
	return at.Sub(time.Unix(int64(seconds), int64(micros)*1000)) - at.Sub(started)
}
