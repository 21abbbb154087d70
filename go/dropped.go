package redlock

import (
	"runtime"
	"time"
)

// A lease that is renewed only by default expires once the program has dropped its Lock, so that a forgotten Unlock does
// not block other processes until this one exits.

// The results of renewal() in lib/wasm/lease.c.
const (
	notRenewed       int32 = 0
	renewedByDefault int32 = 2
)

// anchor has the finalizer. Once that is set, only the Lock refers to it.
type anchor struct{ lock *lockState }

// forProgram returns the Lock that the program gets. Call it once.
func (lock *lockState) forProgram() *Lock {
	held := &Lock{lockState: lock}
	if lock.renewal == renewedByDefault && !lock.engine.bubbles.native { // Finalizers must not touch a bubble's channels.
		lock.onWaiting = nil // It may refer to the Lock.
		held.anchor = &anchor{lock}
		lock.unwatched.Store(held.anchor)
	}
	return held
}

// watchForDrops sets the finalizers about once a second. Most locks are released by then, and never pay for one.
func (e *engine) watchForDrops(at time.Duration) {
	if at < e.nextWatch {
		return
	}
	e.nextWatch = at + time.Second
	for _, lock := range e.leases {
		if lock.unwatched.Load() != nil {
			runtime.SetFinalizer(lock.unwatched.Swap(nil), (*anchor).dropped)
		}
	}
}

func (a *anchor) dropped() {
	lock := a.lock
	lock.engine.do(func() { lock.engine.forsake(lock) })
}

func (e *engine) forsake(lock *lockState) {
	if lock.lease != 0 && e.module.Xheld(lock.lease) != 0 {
		e.module.Xforsake(lock.lease)
		e.warnings.log(lock.describe() + ": the program has dropped it without calling Unlock, so its lease is no longer renewed")
	}
}
