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
func (lock *Lock) Context(parent context.Context) context.Context { return lock.context(parent) }

func (lock *Lock) context(parent context.Context) *leaseContext {
	if parent == nil {
		ctx, end := withCause(context.Background())
		end(lock.failure(noContext()))
		return &leaseContext{Context: ctx}
	}
	ctx, end := withCause(parent)
	lease := &leaseContext{ctx, lock, lock.currentAlarm(), end}
	switch {
	case lease.alarm.reason() != nil:
		lease.stop()
	case lock.engine.foreign():
		lock.guard.Lock()
		lease.alarm.polled = append(lease.alarm.polled, lease)
		lock.guard.Unlock()
		go lease.poll()
	default:
		go lease.watch()
	}
	return lease
}

type leaseContext struct {
	context.Context
	lock  *Lock
	alarm *alarm
	end   func(cause error)
}

func (ctx *leaseContext) watch() {
	select {
	case <-ctx.alarm.rung:
		ctx.stop()
	case <-ctx.Done():
	}
}

// poll is watch for a bubble, whose clock has to advance while the lock is held: see bubble.go.
func (ctx *leaseContext) poll() {
	for sleepUnless(ctx.Done(), time.Second) {
		if ctx.alarm.reason() != nil {
			ctx.stop()
		}
	}
}

// endPolled ends the contexts that poll, after a release. Otherwise their goroutines could outlive the bubble.
func (lock *Lock) endPolled() {
	var polled []*leaseContext
	lock.guard.Lock()
	if lock.alarm != nil && lock.over != nil {
		polled = lock.alarm.polled
	}
	lock.guard.Unlock()
	if len(polled) > 0 && inBubble() {
		for _, ctx := range polled {
			ctx.stop()
		}
	}
}

// stop ends the context with the reason of its alarm. If the engine has not noticed the end of the lease yet, it rings the alarm, so
// that Do knows why the work has stopped.
func (ctx *leaseContext) stop() {
	if lock := ctx.lock; ctx.alarm.reason() == nil {
		why := lock.loss()
		lock.guard.Lock()
		ctx.alarm.ring(why)
		lock.guard.Unlock()
	}
	ctx.end(ctx.alarm.reason())
}

// Err looks at the clock: if all processors were busy until the lease was over, nothing has been able to say so yet.
func (ctx *leaseContext) Err() error {
	if ctx.Context.Err() == nil && (ctx.alarm.reason() != nil || !ctx.lock.Held()) {
		ctx.stop()
	}
	return ctx.Context.Err()
}

// ---- Alarms ----

// alarm rings once, when the lease is at risk or over.
type alarm struct {
	rung   chan *Error // Closed when it rings.
	why    error       // Set before it rings.
	polled []*leaseContext
}

// ring is called with the lock's mutex.
func (a *alarm) ring(why error) {
	if a.why == nil {
		a.why = why
		close(a.rung)
	}
}

// ring ends the contexts of the lease, including future ones. It is called with the lock's mutex.
func (lock *Lock) ring(why error) {
	if lock.rung == nil {
		lock.rung = why
	}
	if lock.alarm != nil {
		lock.alarm.ring(lock.rung)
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
	rung := lock.engine.newChannel()
	lock.guard.Lock()
	defer lock.guard.Unlock()
	if errors.Is(lock.rung, ErrAtRisk) && lock.until > lock.risked+renewedMin {
		lock.alarm, lock.rung = nil, nil
	}
	if lock.alarm == nil {
		lock.alarm = &alarm{rung: rung}
	}
	if lock.rung != nil {
		lock.alarm.ring(lock.rung)
	}
	return lock.alarm
}

// trouble is why the contexts of the lease have ended; nil: they go on.
func (lock *Lock) trouble() error {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.rung
}

// hasEnded is true if the program has released or left the lock.
func (lock *Lock) hasEnded() bool {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.over == errReleased
}
