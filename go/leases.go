package redlock

import (
	"encoding/binary"
	"strings"
	"time"
)

// What the engine does with the leases of the library.

func (e *engine) begin(lock *Lock) {
	if why := e.lease(lock); why != nil {
		lock.hear(lock.first, why)
		return
	}
	lock.since = now()
	e.start(lock, lock.first)
}

// lease makes the lock in the library. It asks no server.
func (e *engine) lease(lock *Lock) *Error {
	if lock.options.Logger != nil {
		return &Error{Words: "Logger: an option for Open, not for a lock", cause: ErrInvalid}
	}
	texts, why := e.set(&lock.options, e.settings.lock, e.settings.client, "Open, not for a lock")
	if why != nil {
		return why
	}
	defer e.release(texts...)
	if lock.limit != nil {
		left := (time.Until(*lock.limit)-1)/time.Millisecond + 1
		switch {
		case lock.limit.IsZero():
			left = 0 // TryLock does not wait.
		case left < 1:
			left = 1
		}
		e.module.XsetNumber(e.wait, float64(left))
	}
	lens := make([]byte, 4*len(lock.names))
	for i, name := range lock.names {
		binary.LittleEndian.PutUint32(lens[4*i:], uint32(len(name)))
	}
	at := e.copy(string(lens) + strings.Join(lock.names, ""))
	defer e.release(at)
	e.last++
	for e.leases[e.last] != nil || e.last == 0 {
		e.last++
	}
	lock.lease = e.module.Xlease(int32(e.last), at+int32(len(lens)), at, int32(len(lock.names)))
	if lock.lease == 0 {
		return e.refusal()
	}
	lock.number = e.last
	e.leases[lock.number] = lock
	return nil
}

func (e *engine) start(lock *Lock, operation int32) {
	if lock.lease == 0 { // It ended meanwhile, and was reported.
		lock.answer(operation, lock.loss())
		return
	}
	if operation == opRelease {
		lock.finish(nil) // Before a server, and then another client, can learn of the release.
	}
	if e.module.Xstart(lock.lease, operation) != 0 {
		lock.hear(operation, e.refusal())
	}
}

// closeClient ends all leases, and then the engine.
func (e *engine) closeClient() {
	for _, lock := range e.leases {
		lock.finish(lock.failure(errorOf(ErrClosed))) // As in start().
	}
	e.module.Xclose()
}

func (e *engine) giveUp(lock *Lock) {
	if lock.lease != 0 && !lock.begun { // Or it would end what the program has asked for since.
		e.module.Xcancel(lock.lease)
	}
}

// expire ends a wait whose time is over.
func (e *engine) expire(lock *Lock) {
	if lock.lease != 0 && !lock.begun {
		e.module.Xexpire(lock.lease)
	}
}

func (e *engine) leave(lock *Lock) error {
	if lock.lease == 0 {
		return lock.loss()
	}
	if e.module.Xleave(lock.lease) != 0 {
		return lock.failure(e.refusal())
	}
	lock.hear(released, nil)
	return nil
}

// look asks the library what it knows of the lease.
func (e *engine) look(lock *Lock) {
	if lock.lease == 0 {
		return
	}
	at := now() // Before it asks: the process may pause at any moment.
	left := e.module.Xvalidity(lock.lease)
	if left == 0 {
		e.module.Xending(lock.lease) // If it was lost, Xnotify learns of it now.
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	if lock.until = 0; left > 0 && lock.over == nil {
		lock.until = at + time.Duration(left)*time.Millisecond
	}
	if lock.options.Fence {
		lock.fence = uint64(e.module.Xfence(lock.lease))
	}
	lock.permit = int(e.module.Xpermit(lock.lease))
}

func (e *engine) drop(lock *Lock) {
	if lock.lease != 0 {
		e.module.Xdrop(lock.lease)
		lock.lease = 0
		delete(e.leases, lock.number)
	}
}
