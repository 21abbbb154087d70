package redlock

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Lock is a lock that this process has acquired. It stays held until Unlock is called or its lease expires. It is safe
// for concurrent use.
type Lock struct {
	*lockState
	anchor *anchor // Nil unless the lease is renewed only by default.
}

// lockState is the part of a Lock that the engine refers to, so that the garbage collector can tell when the program has
// dropped the Lock itself. It has no exported methods, because "defer lock.Unlock()" would then refer only to this part.
type lockState struct {
	engine     *engine
	names      []string
	name       [1]string     // Backs names in the usual case of a single name.
	token      *string       // The caller-supplied token, or nil. It is a pointer so that fmt does not print it.
	limit      time.Duration // The maximum wait, counted from the field since. 0 means a single attempt.
	onWaiting  func(why error)
	reasons    chan *Error // The latest reason for the wait, for onWaiting.
	first      int32       // The first operation: opAcquire, or opExtend to adopt another process's lease.
	renew      bool        // The program has asked for renewal. Otherwise the library decides.
	scope      scope
	goroutine  string // For a Locker: how the stack trace of the goroutine that locked it begins.
	fenced     bool
	unlessHeld bool
	shared     bool
	sleeper    sleeper
	unwatched  atomic.Pointer[anchor] // The anchor of the Lock, until it has a finalizer.

	// These fields belong to the engine's goroutine once the lock has been submitted.
	begun  bool
	given  *Options // The options until they are passed to the library, or nil for the defaults.
	number uint32
	lease  int32
	since  time.Duration // When the wait began, or 0 if that is unknown.

	renewal int32 // Set before the program learns of the grant, and constant afterward.

	guard  sync.Mutex
	waits  [released + 1]chan *Error
	spare  chan *Error   // An empty channel to reuse in waits, or nil.
	until  time.Duration // The last known expiry time on the clock of now(), or 0 if the lock is not held.
	over   *Error        // Why the lock can no longer be used; errReleased if the program has released or left it.
	lost   *Error        // The loss that was found only when the program released or left the lock, or nil.
	fence  uint64
	permit int
	alarm  *alarm        // Created for the first context.
	rung   error         // Why the contexts of the lease were canceled, or nil.
	risked time.Duration // The value of until when the lease was last at risk.

	running bool // Its scope has begun and has not ended, so the keys stay even if the lock is over.
}

const noLimit = -1

// errReleased is shared by all locks. The method named adds the lock's name before the program sees it.
var errReleased = &Error{Words: "already released", cause: ErrExpired}

// errOverdue is for a lease that has expired by the clock before the library has had a chance to report that.
var errOverdue = &Error{Words: "the lease has expired while this process was paused or busy", cause: ErrExpired}

// newLock copies its arguments, which the program may change later.
func newLock(e *engine, names []string, options *Options) *lockState {
	lock := &lockState{engine: e, first: opAcquire, limit: noLimit, permit: -1, renew: e.options.Renew, fenced: e.options.Fence}
	lock.names = append(lock.name[:0], names...)
	if options == nil {
		return lock
	}
	lock.given = new(Options)
	*lock.given = *options
	lock.renew, lock.fenced = lock.renew || options.Renew, lock.fenced || options.Fence
	lock.unlessHeld, lock.shared, lock.onWaiting = options.UnlessHeld, options.Shared, options.OnWaiting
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
func (lock *Lock) String() string { return lock.describe() }

// GoString returns the same as String, for the %#v verb.
func (lock *Lock) GoString() string { return lock.String() }

func (lock *lockState) describe() string { return "lock " + quoted(strings.Join(lock.names, ", ")) }

// failure returns a copy of why whose message starts with the name of the lock.
func (lock *lockState) failure(why *Error) *Error {
	return &Error{
		Words: lock.describe() + ": " + why.Words, Answers: why.Answers, Lists: why.Lists, Option: why.Option,
		cause: why.cause, details: why.details,
	}
}

func (lock *lockState) closedFailure() *Error {
	return lock.failure(lock.engine.closed)
}

// named turns the value of lock.over into an error for the program.
func (lock *lockState) named(over *Error) *Error {
	if over == errReleased {
		return lock.failure(over)
	}
	return over
}

// ---- In goroutines of the program ----

// limitStep allows for the library's timeout being slightly later: it starts later, and counts whole milliseconds.
const limitStep = 2 * time.Millisecond

// begin waits until the lock is held, the context is done or Options.Wait has passed.
func (lock *lockState) begin(ctx context.Context) (*Lock, error) {
	if ctx == nil {
		return nil, lock.failure(noContext())
	}
	wait, foreign := lock.takeWait(), lock.engine.foreign()
	// With UnlessHeld, the library goes on past the wait to see whether a holder is alive. It has no fake clock, though.
	if wait > 0 && (!lock.unlessHeld || foreign) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	}
	if err := lock.takeDeadline(ctx); err != nil {
		return nil, lock.failure(&Error{Words: err.Error(), cause: err})
	}
	if wait > 0 && (lock.limit == noLimit || wait < lock.limit) {
		lock.limit = wait
	}
	result := lock.engine.channelFor(foreign)
	lock.waits[lock.first] = result
	lock.engine.submit(task{lock: lock, operation: opBegin})
	why := lock.wait(ctx, result, foreign)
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
	lock.spare = result
	lock.guard.Unlock()
	return lock.forProgram(), nil
}

// takeWait removes Wait from the options for the library, and returns it. An invalid value stays, to be rejected.
func (lock *lockState) takeWait() time.Duration {
	if lock.given == nil || lock.given.Wait <= 0 {
		return 0
	}
	wait := lock.given.Wait
	if lock.given.Wait = 0; wait < time.Millisecond {
		return time.Millisecond
	}
	return wait
}

// takeDeadline limits the wait to the context's deadline. It returns an error if the context is already done.
func (lock *lockState) takeDeadline(ctx context.Context) error {
	deadline, limited := ctx.Deadline()
	if err := ctx.Err(); err != nil || !limited {
		return err
	}
	if lock.limit = time.Until(deadline); lock.limit <= 0 {
		return context.DeadlineExceeded // ctx.Err reports this only once its timer has fired, which may be late.
	}
	if !inBubble() {
		lock.since = now()
	}
	return nil
}

// confirm notifies the library that the program has received an adopted lock. Until then, the library does not delete
// its keys.
func (lock *lockState) confirm() *Error {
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

// loss returns why the lock is no longer held.
func (lock *lockState) loss() *Error {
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

// wait returns the result of the first operation. Meanwhile, it calls OnWaiting and watches the context.
func (lock *lockState) wait(ctx context.Context, result <-chan *Error, foreign bool) *Error {
	var poll poller
	for {
		if foreign {
			poll.await(lock.engine, ctx.Done(), func() bool { return len(result)+len(lock.reasons) > 0 })
		}
		done := ctx.Done()
		lock.sleeper.fallAsleep()
		select {
		case why := <-lock.reasons:
			lock.sleeper.rise(lock.engine)
			lock.callOnWaiting(why)
		case why := <-result:
			lock.sleeper.rise(lock.engine)
			return why
		case <-done:
			lock.sleeper.rise(lock.engine)
			lock.stopWaiting(ctx.Err())
			return lock.await(result)
		}
	}
}

// stopWaiting asks the engine to stop the wait, because the context is done.
func (lock *lockState) stopWaiting(why error) {
	e := lock.engine
	if lock.limit == noLimit || why != context.DeadlineExceeded {
		e.do(func() { e.giveUp(lock) })
		return
	}
	// The library has the same deadline and gives the best explanation, so let it time out first. If it is still
	// waiting after its next turn, some servers have not answered.
	if !inBubble() {
		time.Sleep(limitStep)
	}
	e.do(func() { e.do(func() { e.expire(lock) }) })
}

// callOnWaiting runs OnWaiting in the waiting goroutine. If the callback panics or exits the goroutine, the lock is
// dropped.
func (lock *lockState) callOnWaiting(why error) {
	returned := false
	defer func() {
		if !returned {
			lock.engine.do(func() { lock.engine.drop(lock) })
		}
	}()
	lock.onWaiting(why)
	returned = true
}

// await returns the result of an operation. submit guarantees a result even if the engine stops.
func (lock *lockState) await(result <-chan *Error) *Error {
	lock.sleeper.fallAsleep()
	why := <-result
	lock.sleeper.rise(lock.engine)
	return why
}

// ofContext translates the library's timeout or cancellation into the context's error, and returns other errors
// unchanged.
func (lock *lockState) ofContext(ctx context.Context, why *Error) *Error {
	ended, held := &Error{Words: why.Words, Answers: why.Answers, Lists: why.Lists, cause: context.DeadlineExceeded}, true
	switch why.cause {
	case errTimedOut: // The library has found the lock held until the end.
	case errCanceled:
		ended.Words, ended.cause = lock.describe()+": "+ctx.Err().Error()+why.details, ctx.Err()
		held = ended.cause == context.DeadlineExceeded && anyHeld(why.Answers)
	default:
		return why
	}
	// With UnlessHeld, ErrHeld promises that another client has won the lock and does the job. If that had been
	// confirmed, the wait would not have timed out.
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

// claim returns the channel for the result of an operation, or the reason why it cannot succeed. It returns both at the
// end of a scope whose lock is over, because the library may still have its keys. For a release, it marks the lock as
// not held immediately, before any other client can acquire it.
func (lock *lockState) claim(operation int32) (chan *Error, *Error) {
	kind := eventOf(operation)
	lock.guard.Lock()
	defer lock.guard.Unlock()
	result := lock.spare
	if lock.spare = nil; result == nil && (lock.over == nil || lock.running) {
		lock.guard.Unlock() // newChannel may wait for the engine, which may need the mutex.
		result = lock.engine.newChannel()
		lock.guard.Lock()
	}
	var why *Error
	switch {
	case kind == released && lock.running:
		why = lock.over
	case lock.over != nil:
		return nil, lock.named(lock.over)
	case lock.engine.closing.Load():
		return nil, lock.failure(errorOf(ErrClosed))
	case lock.waits[kind] != nil:
		return nil, lock.failure(errorOf(ErrBusy))
	}
	lock.waits[kind] = result
	if kind == released {
		lock.end(nil)
	}
	return result, why
}

// act submits an operation to the engine, and waits for its result.
func (lock *lockState) act(operation int32) error {
	result, over := lock.claim(operation)
	if result == nil {
		return over
	}
	lock.engine.submit(task{lock: lock, operation: operation})
	switch why := lock.await(result); {
	case over != nil:
		return over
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
// expires, but another process can take it over with [Client.Adopt]. Like Unlock, it returns [ErrExpired] or [ErrLost]
// if the lock was not held to the end. It succeeds if too few servers respond, because the lease was still valid.
//
// To pass the lease on, read [Lock.Token] (and [Lock.Fence]), call Leave, and only if it succeeds, send them to one
// process, once. Any other way can give the lock two holders: see "Passing a lease to another process" in
// docs/leases.md.
func (lock *Lock) Leave() error {
	if lock.shared || lock.Permit() >= 0 { // The lock must stay held, and act would end it.
		return lock.failure(&Error{Words: "a reader or a permit cannot be left", cause: ErrUnsupported})
	}
	defer lock.endPolled()
	if why, _ := lock.act(opKeep).(*Error); why != nil && why.cause != ErrNoQuorum {
		return why
	}
	return nil
}

// Held reports whether the lease is currently valid. It contacts no server, so you can call it as often as you like. It
// returns false as soon as any goroutine has called Unlock or [Client.Close].
func (lock *Lock) Held() bool { return lock.left(false, lock.engine.foreign()) > 0 }

// Validity returns the time until the lease expires unless it is renewed, or 0 if the lock is not held.
func (lock *Lock) Validity() time.Duration {
	if left := lock.left(lock.renewal != notRenewed, lock.engine.foreign()); left > earlyEnd {
		return left - earlyEnd
	}
	return 0
}

// left returns the time until the lease ends. It asks the engine if necessary, because a renewal makes the cached value stale.
func (lock *lockState) left(exactly, foreign bool) time.Duration {
	lock.guard.Lock()
	until := lock.until
	lock.guard.Unlock()
	if until == 0 || lock.engine.closing.Load() {
		return 0
	}
	if foreign {
		return lock.leftByEngine()
	}
	if exactly || lock.renewal != notRenewed && until <= now() {
		lock.engine.ask(func() { lock.engine.refresh(lock) })
		lock.guard.Lock()
		until = lock.until
		lock.guard.Unlock()
	}
	if left := until - now(); left > 0 {
		return left
	}
	return 0
}

// leftByEngine replaces left for a caller in a bubble, which has no real clock.
func (lock *lockState) leftByEngine() time.Duration {
	var left time.Duration
	refresh := func() {
		lock.engine.refresh(lock)
		lock.guard.Lock()
		defer lock.guard.Unlock()
		left = lock.until - now()
	}
	if !lock.engine.ask(refresh) || left < 0 {
		return 0
	}
	return left
}

// Fence returns the fencing token, a number greater than that of every earlier holder. The protected resource can use
// it to reject a holder whose lease has expired. Fence returns 0 if the lock is not held, was adopted, or does not have
// Options.Fence.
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
	case lock.token != nil: // It may contain a NUL, which would truncate the library's string.
		return *lock.token
	}
	return token
}

// ---- In the goroutine of the engine ----

// handle processes the events that the library reports.
func (lock *lockState) handle(kind int32, why *Error) {
	if why != nil {
		why = lock.failure(why)
	}
	if kind == waiting {
		if lock.onWaiting != nil {
			putLatest(lock.reasons, why)
		} else {
			lock.engine.warnings.handle(why, now()-lock.since)
		}
		return
	}
	if kind != released {
		lock.engine.refresh(lock)
	}
	switch {
	case why != nil && !lock.begun:
		lock.finish(why)
	case kind == released:
		lock.finish(nil)
	case why == nil && !lock.begun:
		lock.grant()
	}
	lock.answer(kind, why)
}

// grant records that the lock has been acquired or adopted.
func (lock *lockState) grant() {
	lock.begun, lock.renewal = true, lock.engine.module.Xrenewal(lock.lease)
	lock.guard.Lock()
	defer lock.guard.Unlock()
	lock.running = lock.scope != noScope
}

// answer passes an event on to the goroutines that wait for it.
func (lock *lockState) answer(kind int32, why *Error) {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	if kind == atRisk {
		lock.risked = lock.until
		lock.ring(&Error{Words: why.Words, Answers: why.Answers, Lists: why.Lists, cause: ErrAtRisk})
	}
	if kind == released && why != nil && why.cause == ErrLost {
		lock.lost = why
	}
	if kind <= released && lock.waits[kind] != nil {
		lock.sleeper.wake(lock.engine)
		lock.waits[kind] <- why
		lock.waits[kind] = nil
	}
	if lock.over != nil && !lock.running && lock.waits == [released + 1]chan *Error{} {
		lock.engine.drop(lock)
	}
}

// finish marks the lock as no longer held. why is nil if the program has released or left it.
func (lock *lockState) finish(why *Error) {
	lock.guard.Lock()
	defer lock.guard.Unlock()
	lock.end(why)
}

// end is like finish, for a caller that holds lock.guard.
func (lock *lockState) end(why *Error) {
	lock.until = 0
	if why != nil {
		lock.ring(why)
	} else {
		lock.ring(context.Canceled)
		why, lock.running = errReleased, false
	}
	if lock.over == nil {
		lock.over = why
	}
}

// abort fails the lock and its pending operations after the engine has stopped.
func (lock *lockState) abort(why *Error) {
	why = lock.failure(why)
	lock.finish(why)
	lock.guard.Lock()
	defer lock.guard.Unlock()
	for kind, result := range lock.waits {
		if result != nil {
			result <- why
			lock.waits[kind] = nil
		}
	}
}
