package redlock

import (
	"context"
	"errors"
	"time"
)

// Context returns a context for work that needs the lock. The context is canceled when parent is done, when the lock is
// released or lost, or when the lease has not been renewed and only a third of it is left (see Options.AtRisk).
//
// context.Cause returns the reason: [ErrAtRisk], [ErrExpired], [ErrLost], [ErrClosed], or context.Canceled after
// Unlock. A canceled context stays canceled even if a later renewal succeeds; call Context again to get a new one.
//
// Each context uses memory, and keeps the lock from being garbage collected, until it is canceled. If you run many
// short jobs under one lock, give each of them a parent that is canceled when the job finishes.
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
	lock  *Lock // The program may have kept only the channel from Done, so watch keeps this alive too.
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

// poll replaces watch in a bubble, whose clock has to advance while the lock is held. See bubble.go.
func (ctx *leaseContext) poll() {
	for sleepUnless(ctx.Done(), time.Second) {
		if ctx.alarm.reason() != nil {
			ctx.stop()
		}
	}
}

// endPolled cancels the polling contexts after a release. Otherwise their goroutines could outlive the bubble.
func (lock *lockState) endPolled() {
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

// stop cancels the context with the reason of its alarm. If the engine has not noticed the expiry yet, stop rings the
// alarm itself, so that Do knows why the work has stopped.
func (ctx *leaseContext) stop() {
	if lock := ctx.lock; ctx.alarm.reason() == nil {
		why := lock.loss()
		lock.guard.Lock()
		ctx.alarm.ring(why)
		lock.guard.Unlock()
	}
	ctx.end(ctx.alarm.reason())
}

// Err also checks the clock, because the engine may not have run since the lease expired if all processors were busy.
func (ctx *leaseContext) Err() error {
	if ctx.Context.Err() == nil && (ctx.alarm.reason() != nil || !ctx.lock.Held()) {
		ctx.stop()
	}
	return ctx.Context.Err()
}

// ---- Alarms ----

// alarm rings once, when the lease is at risk, lost or released.
type alarm struct {
	rung   chan *Error // Closed when it rings.
	why    error       // Set before it rings.
	polled []*leaseContext
}

// ring triggers the alarm, unless it has already rung. The caller holds lock.guard.
func (a *alarm) ring(why error) {
	if a.why == nil {
		a.why = why
		close(a.rung)
	}
}

// ring cancels the contexts of the lease, including future ones. The caller holds lock.guard.
func (lock *lockState) ring(why error) {
	if lock.rung == nil {
		lock.rung = why
	}
	if lock.alarm != nil {
		lock.alarm.ring(lock.rung)
	}
}

// reason returns why the alarm has rung, or nil if it has not.
func (a *alarm) reason() error {
	select {
	case <-a.rung:
		return a.why
	default:
		return nil
	}
}

// An expiry time that has moved by more than this was renewed. Rounding moves it by only a millisecond.
const renewedMin = 5 * time.Millisecond

// currentAlarm returns the alarm for a new context. It replaces the alarm if the lease was at risk and has since been
// renewed.
func (lock *lockState) currentAlarm() *alarm {
	if errors.Is(lock.cancelCause(), ErrAtRisk) {
		lock.engine.ask(func() { lock.engine.refresh(lock) })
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

// cancelCause returns why the contexts of the lease were canceled, or nil if they were not.
func (lock *lockState) cancelCause() error {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.rung
}

// hasEnded reports whether the program has released or left the lock, and returns any loss that this revealed.
func (lock *lockState) hasEnded() (bool, *Error) {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.over == errReleased, lock.lost
}
