package redlock

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"time"
)

// The system services that the library imports, apart from sockets (sockets.go) and files (files.go).

func (e *engine) Xclock() float64 { return float64(now()) / float64(time.Millisecond) }
func (e *engine) Xwall() float64  { return float64(time.Now().UnixNano()) / float64(time.Millisecond) }

func (e *engine) Xrandom(at, size int32) int32 {
	if _, err := rand.Read(e.memory()[uint32(at):][:size]); err != nil {
		return 0
	}
	return 1
}

func (e *engine) Xname(which, at, size int32) {
	name, _ := os.Executable()
	name = filepath.ToSlash(name) // The library uses the part after the last slash.
	if which == 0 {
		name, _ = os.Hostname()
	}
	e.put(name, at, size)
}

func (e *engine) Xuser() int32    { return int32(os.Geteuid()) }
func (e *engine) Xprocess() int32 { return int32(os.Getpid()) }

// pretendWindows lets tests on other systems run the code for Windows.
var pretendWindows atomic.Bool

func onWindows() bool { return runtime.GOOS == "windows" || pretendWindows.Load() }

func (e *engine) XisWindows() int32 {
	if onWindows() {
		return 1
	}
	return 0
}
