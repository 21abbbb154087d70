package redlock

import (
	"fmt"
	"runtime"
	"strings"
)

// A scope is a call of Do, or the time for which a Locker is locked. Close waits for scopes to end, so it has to
// recognize those that it is called from. Go has no identity for goroutines, so Close examines its own stack trace. If
// that fails, Close merely waits until the lease expires.

// scope matches enum redlock_scope.
type scope uint8

const (
	noScope scope = iota
	scopeReleases
	scopeKeeps
)

// inScope calls work in a frame that shows the address of the lock in a stack trace. Unlike currentGoroutine, that costs
// nothing until Close is called.
//
//go:noinline
func inScope(lock *lockState, work func() error) error {
	err := work()
	runtime.KeepAlive(lock) // A stack trace shows an argument reliably only if it is used after the call.
	return err
}

// currentGoroutine returns the beginning of the caller's stack traces, such as "goroutine 18 ".
func currentGoroutine() string {
	const prefix = "goroutine "
	var trace [32]byte
	number, _, _ := strings.Cut(string(trace[len(prefix):runtime.Stack(trace[:], false)]), " ")
	return prefix + number + " "
}

// encloses reports whether a stack trace was taken inside the scope of the lock.
func (lock *lockState) encloses(stack string) bool {
	if lock.goroutine != "" {
		return strings.HasPrefix(stack, lock.goroutine)
	}
	return lock.scope != noScope && strings.Contains(stack, fmt.Sprintf(".inScope(%p,", lock))
}

// endScope releases or keeps the lock at the end of Do.
func (lock *Lock) endScope() error {
	if lock.scope == scopeKeeps {
		return lock.Leave()
	}
	return lock.Unlock()
}
