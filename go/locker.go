package redlock

import (
	"context"
	"errors"
	"sync"
)

// Locker adapts a lock to the sync.Locker interface. It is safe for concurrent use, and renews its lease until Unlock
// is called. Its Lock method cannot time out, and its Unlock method can only log a lost lease; if you need more, use
// [Client.Lock].
type Locker struct {
	client   *Client
	resource string
	options  *Options
	local    sync.Mutex // Excludes the other goroutines even if the lease has been lost.
	lock     *Lock
}

// Locker returns a [Locker] for resource, without contacting any server. It returns an error if the name or an option
// is invalid.
func (client *Client) Locker(resource string, options *Options) (*Locker, error) {
	locker := &Locker{client: client, resource: resource, options: &Options{}}
	if options != nil {
		*locker.options = *options
	}
	trial := newLock(client.engine, []string{resource}, locker.options)
	if locker.options.UnlessHeld || locker.options.QuorumWait != 0 || locker.options.Wait != 0 {
		return nil, trial.failure(badArgument("UnlessHeld, QuorumWait, Wait: cannot be used with a Locker, which always waits"))
	}
	var why *Error
	if !client.engine.ask(func() { why = client.engine.lease(trial); client.engine.drop(trial) }) {
		return nil, trial.closedFailure()
	}
	if why != nil {
		return nil, trial.failure(why)
	}
	return locker, nil
}

// String returns a description that contains the name of the lock.
func (locker *Locker) String() string { return "locker " + quoted(locker.resource) }

// GoString returns the same as String, for the %#v verb.
func (locker *Locker) GoString() string { return locker.String() }

// Lock blocks until it has acquired the lock. It panics if the client is closed or draining, because it could then
// never return.
func (locker *Locker) Lock() {
	locker.local.Lock()
	defer func() {
		if locker.lock == nil { // Also if OnWaiting has panicked.
			locker.local.Unlock()
		}
	}()
	err := error(ErrExpired)
	for errors.Is(err, ErrExpired) { // This process was paused for longer than the lease.
		lock := newLock(locker.client.engine, []string{locker.resource}, locker.options)
		lock.scope, lock.goroutine = scopeReleases, currentGoroutine()
		locker.lock, err = lock.begin(context.Background())
	}
	if err != nil {
		panic(err)
	}
}

// Unlock releases the lock. If the lease has expired or was lost, or the client was closed, it writes a warning to
// Options.Logger. As with a sync.Mutex, it is a fatal error to unlock a Locker that is not locked.
func (locker *Locker) Unlock() {
	var err error
	if locker.lock != nil {
		err = locker.lock.Unlock()
		locker.lock = nil
	}
	locker.local.Unlock()
	if err != nil && !errors.Is(err, ErrNoQuorum) {
		locker.client.engine.warnings.logNow("a Locker did not hold its lock until Unlock: " + err.Error())
	}
}

// Held reports whether the lease is still valid. Only the goroutine that holds the lock may call it, and should do so
// right before each step that needs the lock.
func (locker *Locker) Held() bool {
	return locker.lock != nil && locker.lock.Held()
}
