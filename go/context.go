package redlock

import (
	"context"
	"errors"
	"time"
)

// Context returns a context for the work that needs the lock. It ends with parent, and before the lease does: when a third of the lease
// is left (see Options.AtRisk), since it was not renewed. It also ends when the lock is released or lost.
//
// context.Cause says why: ErrAtRisk, ErrExpired, ErrClosed, or context.Canceled for Unlock. If the lease is renewed after all, a
// context that has ended stays ended: call Context again for a new one.
//
// A context takes memory until it ends. So for many short jobs under one lock, let each have a parent that ends with the job.
func (lock *Lock) Context(parent context.Context) context.Context {
	ctx, end := withCause(parent)
	lease := &leaseContext{ctx, lock, lock.currentAlarm(), end}
	if lease.alarm.reason() != nil {
		lease.stop()
		return lease
	}
	go func() {
		select {
		case <-lease.alarm.rung:
			lease.stop()
		case <-ctx.Done():
		}
	}()
	return lease
}

type leaseContext struct {
	context.Context
	lock  *Lock
	alarm *alarm
	end   func(cause error)
}

func (ctx *leaseContext) stop() {
	why := ctx.alarm.reason()
	if why == nil {
		why = ctx.lock.failure(errorOf(ErrExpired))
	}
	ctx.end(why)
}

// Err looks at the clock: if all processors were busy until the lease was over, nothing has been able to say so yet.
func (ctx *leaseContext) Err() error {
	if ctx.Context.Err() == nil && !ctx.lock.Held() {
		ctx.stop()
	}
	return ctx.Context.Err()
}

// ---- Alarms ----

// alarm rings once, when the lease is at risk or over.
type alarm struct {
	rung chan struct{}
	why  error // Set before it rings.
}

func newAlarm() *alarm { return &alarm{rung: make(chan struct{})} }

// ring is called with the lock's mutex.
func (a *alarm) ring(why error) {
	if a.why == nil {
		a.why = why
		close(a.rung)
	}
}

// reason is nil if it has not rung.
func (a *alarm) reason() error {
	select {
	case <-a.rung:
		return a.why
	default:
		return nil
	}
}

// The end of a lease is known to a millisecond, and a renewal puts it off by far more.
const renewedMin = 5 * time.Millisecond

// currentAlarm is a new one if the lease was at risk, and has been renewed since then.
func (lock *Lock) currentAlarm() *alarm {
	if errors.Is(lock.trouble(), ErrAtRisk) {
		lock.engine.ask(func() { lock.engine.look(lock) })
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	if errors.Is(lock.alarm.why, ErrAtRisk) && lock.until > lock.risked+renewedMin {
		lock.alarm = newAlarm()
	}
	return lock.alarm
}

// trouble is why the contexts of the lease have ended; nil: they go on.
func (lock *Lock) trouble() error {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.alarm.why
}

// hasEnded is true if the program has released or left the lock.
func (lock *Lock) hasEnded() bool {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.ended
}
