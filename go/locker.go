package redlock

import (
	"context"
	"errors"
	"sync"
)

// Locker is a sync.Locker, for code that wants one. Goroutines may share it. Its lease is renewed until Unlock. Lock cannot give up,
// and Unlock cannot say that the lease was lost: for that, use Client.Lock.
type Locker struct {
	client   *Client
	resource string
	options  *Options
	local    sync.Mutex // Excludes the other goroutines even if the lease has ended too early.
	lock     *Lock
}

// Locker makes a sync.Locker, and asks no server yet. An error means that the name or an option is wrong.
func (client *Client) Locker(resource string, options *Options) (*Locker, error) {
	locker := &Locker{client: client, resource: resource, options: &Options{}}
	if options != nil {
		*locker.options = *options
	}
	locker.options.Renew = true
	trial := newLock(client.engine, []string{resource}, locker.options)
	if locker.options.UnlessHeld || locker.options.QuorumWait != 0 || locker.options.Wait != 0 {
		return nil, trial.failure(badArgument("UnlessHeld, QuorumWait, Wait: not for a Locker, which cannot give up"))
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

// String names the lock.
func (locker *Locker) String() string { return "locker " + quoted(locker.resource) }

// GoString is the same for %#v.
func (locker *Locker) GoString() string { return locker.String() }

// Lock waits for as long as it takes. It panics if the client is closed, or drains: it could never return.
func (locker *Locker) Lock() {
	locker.local.Lock()
	defer func() {
		if locker.lock == nil { // Also if OnWaiting has panicked.
			locker.local.Unlock()
		}
	}()
	err := error(ErrExpired)
	for errors.Is(err, ErrExpired) { // This process was paused for longer than the lease.
		locker.lock, err = locker.client.Lock(context.Background(), locker.resource, locker.options)
	}
	if err != nil {
		panic(err)
	}
}

// Unlock releases the lock. As with a sync.Mutex, it is fatal if the lock was not locked.
func (locker *Locker) Unlock() {
	if locker.lock != nil {
		_ = locker.lock.Unlock()
		locker.lock = nil
	}
	locker.local.Unlock()
}

// Held is for the goroutine that has the lock: ask it right before each step that needs the lock.
func (locker *Locker) Held() bool {
	return locker.lock != nil && locker.lock.Held()
}
