package redlock

import (
	"time"
)

// The engine's operations on the library's leases.

func (e *engine) begin(lock *lockState, at time.Duration) {
	if why := e.lease(lock); why != nil {
		lock.handle(lock.first, why)
		return
	}
	lock.since = at
	e.start(lock, lock.first)
}

// lease creates the lock in the library, without contacting any server.
func (e *engine) lease(lock *lockState) *Error {
	if given := lock.given; given == nil {
		e.module.Xbegin()
	} else {
		lock.given = nil
		if given.Logger != nil && given.Logger != e.options.Logger {
			return badArgument("Logger: this option is for Open, not for a lock")
		}
		texts, why := e.set(given, e.settings.lock, e.settings.client, "Open, not for a lock")
		if why != nil {
			return why
		}
		defer e.release(texts...)
		e.warnOfIgnored(given)
	}
	if lock.renew {
		e.module.XsetFlag(e.numbers.renew, 1)
	}
	if lock.scope != noScope {
		e.module.XsetNumber(e.numbers.scope, float64(lock.scope))
	}
	if lock.fenced {
		e.module.XsetFlag(e.numbers.fence, 1)
	}
	if lock.limit != noLimit {
		e.module.XsetNumber(e.numbers.wait, float64(lock.waitLeft()))
	}
	lens, names := e.copyNames(lock.names)
	defer e.release(lens)
	e.last++
	for e.leases[e.last] != nil || e.last == 0 {
		e.last++
	}
	lock.lease = e.module.Xlease(int32(e.last), names, lens, int32(len(lock.names)))
	if lock.lease == 0 {
		return e.refusal()
	}
	lock.number = e.last
	e.leases[lock.number] = lock
	return nil
}

// waitLeft returns the milliseconds that the library may wait.
func (lock *lockState) waitLeft() int64 {
	left := lock.limit
	if left == 0 {
		return 0
	}
	if lock.since != 0 {
		left -= now() - lock.since
	}
	if left <= 0 {
		return 1
	}
	return int64((left-1)/time.Millisecond + 1)
}

// copyNames puts the lengths of the names, and then the names, into one block. The caller releases lens.
func (e *engine) copyNames(all []string) (lens, names int32) {
	size := 1
	for _, name := range all {
		size += 4 + len(name)
	}
	if lens = e.module.Xalloc(int32(size)); lens == 0 {
		panic(ErrMemory)
	}
	names = lens + int32(4*len(all))
	to := e.memory()[uint32(names):]
	for i, name := range all {
		e.put32(lens+int32(4*i), len(name))
		to = to[copy(to, name):]
	}
	return lens, names
}

func (e *engine) start(lock *lockState, operation int32) {
	if lock.lease == 0 { // The lease was dropped while this task was queued.
		lock.answer(eventOf(operation), lock.loss())
		return
	}
	if e.module.Xstart(lock.lease, operation) != 0 {
		lock.handle(eventOf(operation), e.refusal())
	}
}

// closeClient closes the client. The engine stops once all leases are released, which includes waiting for scopes.
// stack is the stack trace of the caller of Close. closeClient returns false if the engine is waiting for that caller.
func (e *engine) closeClient(stack string) bool {
	inside, first := false, !e.closeBegun
	e.closeBegun = true
	for _, lock := range e.leases {
		if lock.encloses(stack) {
			inside = true
			e.module.Xoutlast(lock.lease) // This has no effect if the client is already closing.
		}
		lock.finish(lock.failure(errorOf(ErrClosed))) // Do this before the release lets another client acquire the lock.
	}
	e.module.Xclose()
	return first || !inside
}

func (e *engine) giveUp(lock *lockState) {
	if lock.lease != 0 && !lock.begun { // After the grant, this would cancel a later operation instead.
		e.module.Xcancel(lock.lease)
	}
}

// expire times out a wait whose deadline has passed.
func (e *engine) expire(lock *lockState) {
	if lock.lease != 0 && !lock.begun {
		e.module.Xexpire(lock.lease)
	}
}

// The library reports a validity that ends this long before the lease does, and then counts the lease as over. Held goes
// by the later time, so that Unlock and Leave cannot succeed once it is false. See lib/core/validity.h.
const earlyEnd = 2 * time.Millisecond

// refresh updates the lock's expiry time, fencing token and permit from the library.
func (e *engine) refresh(lock *lockState) {
	if lock.lease == 0 {
		return
	}
	at := now() // Read the clock first, so that a pause of the process cannot lengthen the lease.
	left := e.module.Xvalidity(lock.lease)
	if left == 0 && e.module.Xheld(lock.lease) != 0 {
		return // These are its last milliseconds.
	}
	if left == 0 {
		e.module.Xending(lock.lease) // If the lease was lost, this calls Xnotify.
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	if lock.until = 0; left > 0 && lock.over == nil {
		lock.until = at + time.Duration(left)*time.Millisecond + earlyEnd
	}
	if lock.fenced {
		lock.fence = uint64(e.module.Xfence(lock.lease))
	}
	lock.permit = int(e.module.Xpermit(lock.lease))
}

func (e *engine) drop(lock *lockState) {
	if lock.lease != 0 {
		e.module.Xdrop(lock.lease)
		lock.lease = 0
		delete(e.leases, lock.number)
	}
}
