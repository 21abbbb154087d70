package redlock

import (
	"context"
	"strings"
	"sync"
	"time"
)

// Lock is a lock that this process has acquired. It stays held until Unlock is called or its lease expires, even if it
// is no longer referenced. It is safe for concurrent use.
type Lock struct {
	engine     *engine
	names      []string
	name       [1]string     // Room for the usual list of names.
	token      *string       // The program's own, or nil. As a pointer, it is not printed.
	limit      time.Duration // Of the wait, counted from since; 0: one attempt.
	onWaiting  func(why error)
	reasons    chan *Error // Why it still waits: the last one, for onWaiting.
	first      int32       // The operation that begins it: to acquire; or to extend, the lease of another process.
	renew      bool
	fenced     bool
	unlessHeld bool
	sleeper    sleeper

	// Of the engine.
	begun  bool
	given  *Options // Until the library has them; nil: the defaults.
	number uint32
	lease  int32
	since  time.Duration // When its wait began; 0: unknown.

	guard  sync.Mutex
	waits  [released + 1]chan *Error
	spare  chan *Error   // An empty one for the next of them, or nil.
	until  time.Duration // So long the lease is known to last, by the clock of now(); 0: it is not held.
	over   *Error        // Nothing can be done with it any more; errReleased if the program has released or left it.
	fence  uint64
	permit int
	alarm  *alarm        // Created for the first context.
	rung   error         // Why the contexts of the lease have ended; nil: they go on.
	risked time.Duration // How long the lease was known to last when it was at risk.
}

const noLimit = -1

// errReleased gets the name of a lock only if the program is to see it: see named.
var errReleased = &Error{Words: "already released", cause: ErrExpired}

// errOverdue is for a lease that has expired by the clock before the library has had a chance to report that.
var errOverdue = &Error{Words: "the lease has expired while this process was paused or busy", cause: ErrExpired}

// newLock copies its arguments, which the program may change later.
func newLock(e *engine, names []string, options *Options) *Lock {
	lock := &Lock{engine: e, first: opAcquire, limit: noLimit, permit: -1, renew: e.options.Renew, fenced: e.options.Fence}
	lock.names = append(lock.name[:0], names...)
	if options == nil {
		return lock
	}
	lock.given = new(Options)
	*lock.given = *options
	lock.renew, lock.fenced = lock.renew || options.Renew, lock.fenced || options.Fence
	lock.unlessHeld, lock.onWaiting = options.UnlessHeld, options.OnWaiting
	if options.Token != "" {
		token := options.Token
		lock.token = &token
	}
	if lock.onWaiting != nil {
		lock.reasons = e.newChannel()
	}
	return lock
}

// String returns a description that contains the name of the lock, but never its owner token.
func (lock *Lock) String() string { return "lock " + quoted(strings.Join(lock.names, ", ")) }

// GoString returns the same as String, for the %#v verb.
func (lock *Lock) GoString() string { return lock.String() }

// failure names the lock.
func (lock *Lock) failure(why *Error) *Error {
	return &Error{Words: lock.String() + ": " + why.Words, Answers: why.Answers, Lists: why.Lists, cause: why.cause, details: why.details}
}

func (lock *Lock) closedFailure() *Error {
	return lock.failure(lock.engine.closed)
}

// named turns the value of lock.over into an error for the program.
func (lock *Lock) named(over *Error) *Error {
	if over == errReleased {
		return lock.failure(over)
	}
	return over
}

// ---- In goroutines of the program ----

// The library counts its limit in whole milliseconds, from when it begins.
const limitStep = 2 * time.Millisecond

// begin waits until the lock is held, or the context or Options.Wait ends.
func (lock *Lock) begin(ctx context.Context) (*Lock, error) {
	if ctx == nil {
		return nil, lock.failure(noContext())
	}
	if given := lock.given; given != nil && given.Wait > 0 {
		wait := given.Wait
		if given.Wait = 0; wait < time.Millisecond {
			wait = time.Millisecond
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	}
	if err := lock.takeDeadline(ctx); err != nil {
		return nil, lock.failure(&Error{Words: err.Error(), cause: err})
	}
	foreign := lock.engine.foreign()
	told := lock.engine.channelFor(foreign)
	lock.waits[lock.first] = told
	lock.engine.submit(task{lock: lock, operation: opBegin})
	why := lock.wait(ctx, told, foreign)
	if why == nil && lock.left(false, foreign) == 0 { // OnWaiting took longer than the lease, or this process was paused.
		why = lock.loss()
		lock.engine.do(func() { lock.engine.drop(lock) })
	}
	if why == nil && lock.first == opExtend {
		why = lock.confirm() // The last step: from here on, Close releases the lock, so Adopt must not fail any more.
	}
	if why != nil {
		return nil, lock.ofContext(ctx, why)
	}
	lock.guard.Lock()
	lock.spare = told
	lock.guard.Unlock()
	return lock, nil
}

// takeDeadline makes the deadline of the context the limit of the wait. It returns an error if the context has ended.
func (lock *Lock) takeDeadline(ctx context.Context) error {
	deadline, limited := ctx.Deadline()
	if err := ctx.Err(); err != nil || !limited {
		return err
	}
	if lock.limit = time.Until(deadline); lock.limit <= 0 {
		return context.DeadlineExceeded // Err says so when a timer has fired, which may be late.
	}
	if !inBubble() {
		lock.since = now()
	}
	return nil
}

// confirm tells the library that the program gets the lock that it asked to adopt. Until then, the library leaves its keys alone.
func (lock *Lock) confirm() *Error {
	inTime := false
	lock.engine.ask(func() {
		if inTime = lock.lease != 0 && lock.over == nil; inTime {
			lock.engine.module.Xconfirm(lock.lease)
		}
	})
	if !inTime {
		return lock.loss()
	}
	return nil
}

// loss is why nothing is held any more.
func (lock *Lock) loss() *Error {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	switch {
	case lock.over != nil:
		return lock.named(lock.over)
	case lock.engine.closing.Load():
		return lock.failure(errorOf(ErrClosed))
	}
	return lock.failure(errOverdue)
}

// wait returns how the operation has ended.
func (lock *Lock) wait(ctx context.Context, told <-chan *Error, foreign bool) *Error {
	var poll poller
	for {
		if foreign {
			poll.await(lock.engine, ctx.Done(), func() bool { return len(told)+len(lock.reasons) > 0 })
		}
		done := ctx.Done()
		lock.sleeper.fallAsleep()
		select {
		case why := <-lock.reasons:
			lock.sleeper.rise(lock.engine)
			lock.sayWhy(why)
		case why := <-told:
			lock.sleeper.rise(lock.engine)
			return why
		case <-done:
			lock.sleeper.rise(lock.engine)
			lock.stopWaiting(ctx.Err())
			return lock.await(told)
		}
	}
}

// stopWaiting asks the engine to end the wait, because the context has ended.
func (lock *Lock) stopWaiting(why error) {
	e := lock.engine
	if lock.limit == noLimit || why != context.DeadlineExceeded {
		e.do(func() { e.giveUp(lock) })
		return
	}
	// The library has the same limit, and says best why the wait was in vain. If it still waits after its next turn, some servers have
	// not answered.
	if !inBubble() {
		time.Sleep(limitStep)
	}
	e.do(func() { e.do(func() { e.expire(lock) }) })
}

// sayWhy is called where the program waits. If the function ends that goroutine, as by a panic, nothing waits any more.
func (lock *Lock) sayWhy(why error) {
	returned := false
	defer func() {
		if !returned {
			lock.engine.do(func() { lock.engine.drop(lock) })
		}
	}()
	lock.onWaiting(why)
	returned = true
}

// await returns the result of an operation. There always is one, even if the engine ends: see submit.
func (lock *Lock) await(told <-chan *Error) *Error {
	lock.sleeper.fallAsleep()
	why := <-told
	lock.sleeper.rise(lock.engine)
	return why
}

// ofContext has the error of the context where that has ended the wait.
func (lock *Lock) ofContext(ctx context.Context, why *Error) *Error {
	ended, held := &Error{Words: why.Words, Answers: why.Answers, Lists: why.Lists, cause: context.DeadlineExceeded}, true
	switch why.cause {
	case errTimedOut: // The library has found the lock held until the end.
	case errCanceled:
		ended.Words, ended.cause = lock.String()+": "+ctx.Err().Error()+why.details, ctx.Err()
		held = ended.cause == context.DeadlineExceeded && anyHeld(why.Answers)
	default:
		return why
	}
	// With UnlessHeld, ErrHeld promises that another client has won the lock and does the job. The wait would have ended with it.
	if held && !lock.unlessHeld {
		ended.also = ErrHeld
	}
	return ended
}

func anyHeld(answers []Answer) bool {
	for _, answer := range answers {
		if answer.Vote == "held" {
			return true
		}
	}
	return false
}

// claim returns the channel for the result of an operation, or why that cannot begin. A release ends the lease here and now, before any
// other client can learn of it.
func (lock *Lock) claim(operation int32) (chan *Error, *Error) {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	told := lock.spare
	if lock.spare = nil; told == nil && lock.over == nil {
		lock.guard.Unlock() // The engine may be needed, and may need the mutex.
		told = lock.engine.newChannel()
		lock.guard.Lock()
	}
	switch {
	case lock.over != nil:
		return nil, lock.named(lock.over)
	case lock.engine.closing.Load():
		return nil, lock.failure(errorOf(ErrClosed))
	case lock.waits[operation] != nil:
		return nil, lock.failure(errorOf(ErrBusy))
	}
	lock.waits[operation] = told
	if operation == opRelease {
		lock.end(nil)
	}
	return told, nil
}

// act has the engine begin an operation, and waits for its end.
func (lock *Lock) act(operation int32) error {
	told, why := lock.claim(operation)
	if why != nil {
		return why
	}
	lock.engine.submit(task{lock: lock, operation: operation})
	switch why := lock.await(told); {
	case why == nil:
		return nil
	case why.cause == errCanceled: // Another goroutine has released it meanwhile.
		return lock.failure(errReleased)
	default:
		return why
	}
}

// Unlock releases the lock. Afterward, the lock is no longer held, even if Unlock returns an error.
//
// [ErrExpired] or [ErrLost] means that the lock was already gone, so another client may have held it during your work.
// [ErrNoQuorum] means that too few servers responded; the client retries the others later. A second call to Unlock does
// nothing and returns ErrExpired.
func (lock *Lock) Unlock() error {
	defer lock.endPolled()
	return lock.act(opRelease)
}

// Extend renews the lease for its full TTL, counted from now. If it fails, the lease keeps its previous expiry time.
func (lock *Lock) Extend() error { return lock.act(opExtend) }

// Leave gives up the lock without releasing it on the servers. No other client can acquire the lock until its lease
// expires, but another process can take it over with [Client.Adopt]. Call Leave at the end of a job that every machine
// starts, to keep the other machines from repeating it.
func (lock *Lock) Leave() error {
	defer lock.endPolled()
	var err error
	if !lock.engine.ask(func() { err = lock.engine.leave(lock) }) {
		return lock.closedFailure()
	}
	return err
}

// Held reports whether the lease is currently valid. It contacts no server, so you can call it as often as you like. It
// returns false as soon as any goroutine has called Unlock or [Client.Close].
func (lock *Lock) Held() bool { return lock.left(false, lock.engine.foreign()) > 0 }

// Validity returns the time until the lease expires unless it is renewed, or 0 if the lock is not held.
func (lock *Lock) Validity() time.Duration { return lock.left(lock.renew, lock.engine.foreign()) }

// left asks the engine if it has to: a lease that is renewed may last longer than is known here.
func (lock *Lock) left(exactly, foreign bool) time.Duration {
	lock.guard.Lock()
	until := lock.until
	lock.guard.Unlock()
	if until == 0 || lock.engine.closing.Load() {
		return 0
	}
	if foreign {
		return lock.leftByEngine()
	}
	if exactly || lock.renew && until <= now() {
		lock.engine.ask(func() { lock.engine.look(lock) })
		lock.guard.Lock()
		until = lock.until
		lock.guard.Unlock()
	}
	if left := until - now(); left > 0 {
		return left
	}
	return 0
}

// leftByEngine is for a caller without a real clock.
func (lock *Lock) leftByEngine() time.Duration {
	var left time.Duration
	look := func() {
		lock.engine.look(lock)
		lock.guard.Lock()
		defer lock.guard.Unlock()
		left = lock.until - now()
	}
	if !lock.engine.ask(look) || left < 0 {
		return 0
	}
	return left
}

// Fence returns the fencing token, a number greater than that of every earlier holder. The protected resource can use
// it to reject a holder whose lease has expired. Fence returns 0 if the lock is not held or Options.Fence was not set.
func (lock *Lock) Fence() uint64 {
	if !lock.Held() {
		return 0
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.fence
}

// Permit returns the number of this holder's permit, starting at 0. No two holders have the same number. Permit returns
// -1 if the lock is not held or Options.Permits was not set.
func (lock *Lock) Permit() int {
	if !lock.Held() {
		return -1
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.permit
}

// Token returns the owner token, or "" if the lock is not held. Keep the token secret, because any process that knows
// it can adopt the lock. A generated token that Token has returned gives no control over any later lease.
func (lock *Lock) Token() string {
	token := ""
	lock.engine.ask(func() {
		if lock.lease != 0 {
			token = lock.engine.text(lock.engine.module.Xtoken(lock.lease))
		}
	})
	switch {
	case !lock.Held():
		return ""
	case lock.token != nil: // It may contain a NUL, at which the library's text ends.
		return *lock.token
	}
	return token
}

// ---- In the goroutine of the engine ----

// hear handles the events that the library reports.
func (lock *Lock) hear(kind int32, why *Error) {
	if why != nil {
		why = lock.failure(why)
	}
	if kind == waiting {
		if lock.onWaiting != nil {
			putLatest(lock.reasons, why)
		} else {
			lock.engine.warnings.hear(why, now()-lock.since)
		}
		return
	}
	if kind != released {
		lock.engine.look(lock)
	}
	switch {
	case why != nil && !lock.begun:
		lock.finish(why)
	case kind == released:
		lock.finish(nil)
	case why == nil:
		lock.begun = true
	}
	lock.answer(kind, why)
}

// answer passes an event on to the goroutines that wait for it.
func (lock *Lock) answer(kind int32, why *Error) {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	if kind == atRisk {
		lock.risked = lock.until
		lock.ring(&Error{Words: why.Words, Answers: why.Answers, Lists: why.Lists, cause: ErrAtRisk})
	}
	if kind <= released && lock.waits[kind] != nil {
		lock.sleeper.wake(lock.engine)
		lock.waits[kind] <- why
		lock.waits[kind] = nil
	}
	if lock.over != nil && lock.waits == [released + 1]chan *Error{} {
		lock.engine.drop(lock)
	}
}

// finish: nothing is held any more. Without a reason, the program has released it.
func (lock *Lock) finish(why *Error) {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	lock.end(why)
}

// end is finish for a caller that has the mutex.
func (lock *Lock) end(why *Error) {
	lock.until = 0
	if why != nil {
		lock.ring(why)
	} else {
		lock.ring(context.Canceled)
		why = errReleased
	}
	if lock.over == nil {
		lock.over = why
	}
}

// breakOff: the engine has ended.
func (lock *Lock) breakOff(why *Error) {
	why = lock.failure(why)
	lock.finish(why)
	lock.guard.Lock()
	defer lock.guard.Unlock()
	for kind, told := range lock.waits {
		if told != nil {
			told <- why
			lock.waits[kind] = nil
		}
	}
}
