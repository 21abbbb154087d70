package redlock

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Lock is a lock that this process has acquired. It is held until Unlock or the end of its lease, even if nothing refers to it.
// Goroutines may share it.
type Lock struct {
	engine  *engine
	names   []string
	options Options
	first   int32       // The operation that begins it: to acquire; or to extend, the lease of another process.
	limit   *time.Time  // Of the wait; nil: none.
	reasons chan *Error // Why it still waits: the last one, for OnWaiting.

	// Of the engine.
	number uint32
	lease  int32
	begun  bool
	since  time.Duration // When its wait began.

	guard  sync.Mutex
	waits  [released + 1]chan *Error
	until  time.Duration // So long the lease is known to last, by the clock of now(); 0: it is not held.
	over   *Error        // Nothing can be done with it any more...
	ended  bool          // ...since the program has released or left it.
	fence  uint64
	permit int
	alarm  *alarm
	risked time.Duration // How long the lease was known to last when it was at risk.
}

func newLock(e *engine, names []string, options *Options) *Lock {
	lock := &Lock{engine: e, first: opAcquire, permit: -1, alarm: newAlarm(), reasons: make(chan *Error, 1)}
	lock.names = append(lock.names, names...) // The program may change its list.
	if options != nil {
		lock.options = *options
	}
	lock.options.Renew = lock.options.Renew || e.options.Renew
	lock.options.Fence = lock.options.Fence || e.options.Fence
	return lock
}

// String names the lock. Its other fields have a secret among them, and change at any time.
func (lock *Lock) String() string {
	name := strings.Join(lock.names, ", ")
	if len(name) > 100 {
		name = name[:100] + "..."
	}
	return "lock " + strconv.Quote(name)
}

// GoString is the same for %#v.
func (lock *Lock) GoString() string { return lock.String() }

// failure names the lock.
func (lock *Lock) failure(why *Error) *Error {
	return &Error{Words: lock.String() + ": " + why.Words, Answers: why.Answers, Lists: why.Lists, cause: why.cause, details: why.details}
}

func (lock *Lock) closedFailure() *Error {
	return lock.failure(lock.engine.closed)
}

func (lock *Lock) releasedFailure() *Error {
	return lock.failure(&Error{Words: "it was released", cause: ErrExpired})
}

// ---- In goroutines of the program ----

// The library counts its limit in whole milliseconds, from when it begins.
const limitStep = 2 * time.Millisecond

// begin waits until the lock is held, or the context ends.
func (lock *Lock) begin(ctx context.Context) (*Lock, error) {
	limit, limited := ctx.Deadline()
	err := ctx.Err()
	if err == nil && limited && time.Until(limit) <= 0 {
		err = context.DeadlineExceeded // Err says so when a timer has fired, which may be late.
	}
	if err != nil {
		return nil, lock.failure(&Error{Words: err.Error(), cause: err})
	}
	if limited {
		lock.limit = &limit
	}
	told := make(chan *Error, 1)
	lock.waits[lock.first] = told
	lock.engine.do(func() { lock.engine.begin(lock) })
	why := lock.wait(ctx, told)
	if why == nil && !lock.Held() { // OnWaiting took longer than the lease, or this process was paused.
		why = lock.loss()
		lock.engine.do(func() { lock.engine.drop(lock) })
	}
	if why == nil && lock.first == opExtend {
		why = lock.confirm() // The last step: from here on, Close releases the lock, so Adopt must not fail any more.
	}
	if why != nil {
		return nil, lock.ofContext(ctx, why)
	}
	return lock, nil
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
	if lock.over == nil { // The library has not said so yet.
		return lock.failure(errorOf(ErrExpired))
	}
	return lock.over
}

// wait returns how the operation has ended.
func (lock *Lock) wait(ctx context.Context, told <-chan *Error) *Error {
	for {
		select {
		case why := <-lock.reasons:
			lock.sayWhy(why)
			continue
		case why := <-told:
			return why
		case <-lock.engine.ended:
		case <-ctx.Done():
			if lock.limit != nil && ctx.Err() == context.DeadlineExceeded {
				time.Sleep(limitStep)
				// The library has the same limit, and says best why the wait was in vain. If it still waits after its next turn, some
				// servers have not answered.
				lock.engine.do(func() { lock.engine.do(func() { lock.engine.expire(lock) }) })
			} else {
				lock.engine.do(func() { lock.engine.giveUp(lock) })
			}
		}
		return lock.await(told)
	}
}

// sayWhy is called where the program waits. If the function ends that goroutine, as by a panic, nothing waits any more.
func (lock *Lock) sayWhy(why error) {
	returned := false
	defer func() {
		if !returned {
			lock.engine.do(func() { lock.engine.drop(lock) })
		}
	}()
	lock.options.OnWaiting(why)
	returned = true
}

// await returns what the engine reports, or that it has ended.
func (lock *Lock) await(told <-chan *Error) *Error {
	select {
	case why := <-told:
		return why
	case <-lock.engine.ended:
	}
	select {
	case why := <-told: // The last thing that it did.
		return why
	default:
		return lock.closedFailure()
	}
}

// ofContext has the error of the context where that has ended the wait.
func (lock *Lock) ofContext(ctx context.Context, why *Error) *Error {
	switch why.cause {
	case errCanceled:
		words := lock.String() + ": " + ctx.Err().Error() + why.details
		return &Error{Words: words, Answers: why.Answers, Lists: why.Lists, cause: ctx.Err()}
	case errTimedOut:
		return &Error{Words: why.Words, Answers: why.Answers, Lists: why.Lists, cause: context.DeadlineExceeded}
	}
	return why
}

// act has the engine begin an operation, and waits for its end.
func (lock *Lock) act(operation int32) error {
	told := make(chan *Error, 1)
	lock.guard.Lock()
	over, busy := lock.over, lock.waits[operation] != nil
	if over == nil && !busy {
		lock.waits[operation] = told
	}
	lock.guard.Unlock()
	if over != nil {
		return over
	}
	if busy {
		return lock.failure(errorOf(ErrBusy))
	}
	lock.engine.do(func() { lock.engine.start(lock, operation) })
	switch why := lock.await(told); {
	case why == nil:
		return nil
	case why.cause == errCanceled: // Another goroutine has released it meanwhile.
		return lock.releasedFailure()
	default:
		return why
	}
}

// Unlock releases the lock, which is not held any more, even if there is an error. ErrExpired, ErrLost: the lock had ended before, and
// another client may have had it while you worked. ErrNoQuorum: too few servers have answered; the client asks the others later. A
// second Unlock does nothing, and returns ErrExpired.
func (lock *Lock) Unlock() error { return lock.act(opRelease) }

// Extend renews the lease for its full TTL from now on. If this fails, the lease ends when it would have ended.
func (lock *Lock) Extend() error { return lock.act(opExtend) }

// Leave gives up the lock without releasing it: no other client gets the lock until its lease ends, but another process can continue
// the lease by Adopt. At the end of a job that every machine starts, Leave keeps the other machines from repeating the job.
func (lock *Lock) Leave() error {
	var err error
	if !lock.engine.ask(func() { err = lock.engine.leave(lock) }) {
		return lock.closedFailure()
	}
	return err
}

// Held tells whether the lease is valid at this moment. This asks no server, so call it as often as you like.
func (lock *Lock) Held() bool { return lock.left(false) > 0 }

// Validity is the time until the lease ends, unless it is renewed; 0: it is not held.
func (lock *Lock) Validity() time.Duration { return lock.left(lock.options.Renew) }

// left asks the engine if it has to: a lease that is renewed may last longer than is known here.
func (lock *Lock) left(exactly bool) time.Duration {
	lock.guard.Lock()
	until := lock.until
	lock.guard.Unlock()
	if until != 0 && (exactly || lock.options.Renew && until <= now()) {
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

// Fence is the fencing token, with the option Fence: a number greater than that of each earlier holder, by which the protected resource
// can refuse a holder whose lease is over. 0: the lock is not held, or has none.
func (lock *Lock) Fence() uint64 {
	if !lock.Held() {
		return 0
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.fence
}

// Permit is the number of the permit, with the option Permits: from 0 on, and no two holders have the same. -1: the lock is not held,
// or has none.
func (lock *Lock) Permit() int {
	if !lock.Held() {
		return -1
	}
	lock.guard.Lock()
	defer lock.guard.Unlock()
	return lock.permit
}

// Token is the owner token, a secret: a process that has it can adopt the lock. "": the lock is not held.
func (lock *Lock) Token() string {
	token := ""
	lock.engine.ask(func() {
		if lock.lease != 0 {
			token = lock.engine.text(lock.engine.module.Xtoken(lock.lease))
		}
	})
	return token
}

// ---- In the goroutine of the engine ----

// hear handles the events that the library reports.
func (lock *Lock) hear(kind int32, why *Error) {
	if why != nil {
		why = lock.failure(why)
	}
	if kind == waiting {
		if lock.options.OnWaiting != nil {
			putLatest(lock.reasons, why)
		} else {
			lock.engine.warnings.hear(why, now()-lock.since)
		}
		return
	}
	lock.engine.look(lock)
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
		lock.alarm.ring(&Error{Words: why.Words, Answers: why.Answers, Lists: why.Lists, cause: ErrAtRisk})
	}
	if kind <= released && lock.waits[kind] != nil {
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
	lock.until = 0
	if why != nil {
		lock.alarm.ring(why)
	} else {
		lock.alarm.ring(context.Canceled)
		lock.ended = true
		why = lock.releasedFailure()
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
