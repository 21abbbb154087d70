// Package redlock provides distributed locks on Redis or Valkey, using the Redlock algorithm. A client holds a lock
// once a majority of its servers (a quorum) has granted it, so locks keep working while a minority of the servers is
// down. A single server works too.
//
//	servers, err := redlock.Open(nil, nil) // Uses REDLOCK_NODES or the settings file.
//	if err != nil {
//		return err
//	}
//	defer servers.Close()
//	return servers.Do(ctx, "report", nil, func(ctx context.Context, lock *redlock.Lock) error {
//		return report(ctx) // Only one process at a time gets here.
//	})
//
// [Client.Do] waits for the lock, renews it while the function runs, and then releases it. If the work does not fit
// into one function, use [Client.Lock]:
//
//	lock, err := servers.Lock(ctx, "report", nil)
//	if err != nil {
//		return err
//	}
//	defer lock.Unlock() // Covers early returns and panics.
//	if err := report(lock.Context(ctx)); err != nil {
//		return err
//	}
//	return lock.Unlock() // Returns an error if the lock was lost.
//
// # Leases
//
// A lock is a lease: unless it is renewed, it expires after its TTL, 10 seconds by default. Do and a [Locker] always
// renew their leases. Any other lease is renewed unless the program has set Options.Token, or Options.TTL for the lock
// or its client. A TTL from the settings file does not count. To renew such a lease anyway, set Options.Renew.
//
// If the process is paused for too long, or too few servers respond, renewal fails and another client may acquire the
// lock. Therefore, run your work with the context that Do passes in, or with [Lock.Context]. Both are canceled before
// the lease expires. Also check [Lock.Held] right before any step that must not happen twice.
//
// Garbage collection never releases a lock. However, if it finds a Lock that the program can no longer unlock, the
// client logs a warning and lets the lease expire, unless Options.Renew is set. A deferred Unlock prevents that, and so
// does a context of the lock that has not been canceled.
//
// # Waiting
//
// Lock and Do wait until their context is done, which may be forever. Waiting goroutines form a queue, and there can be
// thousands of them. Locks are not reentrant, so a goroutine that requests a lock it already holds waits forever. There
// are several ways to give up sooner:
//
//   - [Client.TryLock] does not wait at all.
//   - Options.Wait limits only the wait, whereas a deadline on the context of Do also limits the work.
//   - Options.UnlessHeld stops the wait as soon as another client is known to hold the lock.
//   - Options.QuorumWait limits only the time spent waiting while too few servers can vote. (A server votes when its
//     answer counts toward the quorum.)
//
// If a lock has waited for a few seconds because too few servers can vote, the client logs the reason through package
// log. Options.Logger redirects or silences these warnings. To receive the reason for every wait yourself, set
// Options.OnWaiting. To log each decision of the client, set Options.Trace.
//
// # The startup delay
//
// A server that has just started looks exactly like one that has crashed and lost its locks. It therefore does not vote
// until it has run for Options.MaxTTL plus an allowance for clock drift, 61 seconds by default. Servers that have run
// for longer usually grant the first lock immediately. The exception is a single server on another machine, whose delay
// begins when the first client connects. The warning or error shows how much time is left. For tests on disposable
// servers, give all clients a short MaxTTL.
//
// # Errors
//
// An error message contains the name of the lock, the reason, and each server's answer. Use errors.Is to distinguish
// the reasons:
//
//   - [ErrHeld]: another client holds the lock or was competing for it, so the work has not started. Try again
//     later. Only with UnlessHeld does this prove that another client got the lock.
//   - context.DeadlineExceeded: the deadline or Options.Wait has passed. If another client held the lock until then,
//     the error also matches ErrHeld (except with UnlessHeld). It does not match ErrHeld if the deadline passed while
//     Do was running the work.
//   - [ErrNoQuorum]: too few servers can vote for this client, although another client may still get the lock. Raise an
//     alert, and check the servers that the message names, for example with "redlock status".
//   - [ErrMismatch]: a client with different servers or a different MaxTTL may hold the lock, or any setting differs
//     and Options.Mismatch is "refuse". Give all clients the same settings.
//   - [ErrAtRisk], [ErrExpired], [ErrLost]: the lease was about to expire, had expired or was lost before the lock was
//     released. Stop the work, because another client may be doing it too.
//   - [ErrOtherData]: a key that the lock needs holds an application's data. Use another name or KeyFormat.
//   - context.Canceled, [ErrClosed]: the program canceled the wait, or drained or closed the client.
//   - Other errors usually mean that an argument is invalid or that the lock is busy with another call. Fix the
//     program.
//
// # Passwords and TLS
//
// If the settings file configures passwords and TLS, the program needs no options for them. Otherwise:
//
//   - For a fixed password, write redis://USER:PASSWORD@lock1, or set Options.CredentialsFile.
//   - For a password that changes, such as the token of a cloud service, set Options.Credentials. The client calls that
//     function for each new connection.
//   - For TLS, write rediss://lock1. To use your own certificates, set the options TLSCAFile, TLSCertFile and
//     TLSKeyFile, or pass a *tls.Config as Options.TLS. An image built FROM scratch trusts no certificate authority, so
//     copy /etc/ssl/certs/ca-certificates.crt into it.
//
// Only the URL turns TLS on. Open and SetNodes return [ErrInvalid] rather than send a password to another machine in
// clear text, if the client has TLS settings that no server uses, or if a rediss:// server has the same password.
//
// # Shutting down
//
// os.Exit, log.Fatal and unhandled signals terminate a program without calling Unlock or Close, so its locks stay held
// until their leases expire. To release them immediately on a signal, pass Do the context from
// signal.NotifyContext(ctx, syscall.SIGTERM). A service that should finish its work first calls [Client.Drain] and then
// [Client.Close]. For its health check, see Options.OnQuorum.
//
// # Changing servers
//
// [Client.SetNodes] moves a running program to other servers without giving up its locks.
//
// # Tests
//
// A client that was opened outside a testing/synctest bubble can be used inside one. Leases still run in real time.
//
// # Implementation
//
// This package is the C library libredlock, translated to Go. It needs no C compiler, no installed library and no other
// module.
package redlock

import (
	"context"
	"runtime"
	"runtime/debug"
	"time"
)

// Client holds the connections to all servers. It is safe for concurrent use, and one is enough for a program. A Client
// that is no longer referenced closes itself once it holds no locks.
type Client struct{ engine *engine }

// String returns a fixed string, because the client's URLs and options may contain secrets.
func (client Client) String() string { return "redlock.Client" }

// GoString returns the same as String, for the %#v verb.
func (client Client) GoString() string { return client.String() }

// Open creates a client for the servers in urls. Each element is one URL, such as "redis://lock1" or
// "rediss://user:password@lock1:6380". Open returns without waiting for the connections, so an unreachable server is
// reported only when you request a lock. options may be nil.
//
// A group that fails over is one element, which must not be split at its commas: "redis+sentinel://HOST,HOST,HOST/NAME"
// or "redis+cluster://HOST[,HOST...][?voters=3]". For TLS, write "rediss" in place of "redis".
//
// If urls is empty, the client uses the servers in the REDLOCK_NODES environment variable, or else those in the
// settings file. It then also applies the other settings in that file (see redlock.conf(5)), except where options
// overrides them. If urls is not empty, the file supplies nothing, and you must set KeyFormat if the file has one for
// the same servers. The element "|" separates an old and a new list of servers; see [Client.SetNodes].
//
// Windows has no default settings file. To use one there, set the REDLOCK_CONFIG environment variable to its path.
func Open(urls []string, options *Options) (*Client, error) {
	if options == nil {
		options = &Options{}
	}
	engine, err := open(urls, options)
	if err != nil {
		return nil, err
	}
	client := &Client{engine}
	if !engine.bubbles.native { // Finalizers run outside the bubble, and must not touch its channels.
		runtime.SetFinalizer(client, (*Client).closeUnused)
	}
	return client, nil
}

// closeUnused is called when nothing refers to the client any more.
func (client *Client) closeUnused() {
	client.engine.do(func() {
		if len(client.engine.leases) == 0 {
			go client.engine.close("")
		} else { // Check again after the next garbage collection.
			runtime.SetFinalizer(client, (*Client).closeUnused)
		}
	})
}

// Close releases the locks that the client still holds, cancels all waits, and closes the connections. To keep a lock
// held until its lease expires, call [Lock.Leave] first. If Options.Logger is still writing a warning, Close waits up
// to a second for it.
//
// Close never releases the lock of a running Do or of a locked [Locker]. It stops renewing the lease, cancels the
// context of the work, and waits until the work has returned or the Locker is unlocked, but at most until the lease
// expires. It does not wait for a Do with Options.Keep, or for a Do or Locker of the calling goroutine; those leases
// are left to expire.
func (client *Client) Close() {
	client.engine.closing.Store(true)
	client.engine.close(string(debug.Stack()))
}

// SetNodes switches the client to other servers without giving up the locks that it holds. Call it when the list of
// servers has changed, for example on SIGHUP. urls has the same meaning as in [Open]; if it is empty, the settings are
// read again.
//
// SetNodes returns once a majority of the new servers can vote and the client is using them. If ctx is done before
// that, only the wait is canceled: the client keeps its current servers, and switches as soon as it can. The returned
// [Error] then contains each server's reason, and its Lists field is set. If a later call to SetNodes supersedes this
// one, the error matches context.Canceled.
//
// A new list is rejected unless its majorities overlap with those of the current list. To make a larger change, first
// give all clients both lists (the old URLs, "|", and the new URLs), and only then give any client the new list alone.
func (client *Client) SetNodes(ctx context.Context, urls []string) error {
	defer runtime.KeepAlive(client)
	return client.engine.setNodes(ctx, urls)
}

// Drain lets the program finish the work for which it holds locks, before it calls Close. Once Drain has been called,
// Lock and Do return [ErrClosed], including calls that are already waiting. Drain returns when the client holds no more
// locks, or with the context's error if ctx is done first. Close then releases any locks that are still held.
func (client *Client) Drain(ctx context.Context) error {
	defer runtime.KeepAlive(client)
	return client.engine.drain(ctx)
}

// TryLock tries to acquire the lock once, without waiting. If another client holds it, the error matches [ErrHeld].
// With Options.UnlessHeld, it first waits to confirm the holder.
func (client *Client) TryLock(resource string, options *Options) (*Lock, error) {
	defer runtime.KeepAlive(client) // Otherwise its finalizer could close the client during the call.
	lock := newLock(client.engine, []string{resource}, options)
	if options != nil && options.Wait != 0 {
		return nil, lock.failure(badArgument("Wait: cannot be used with TryLock, which does not wait"))
	}
	lock.limit = 0
	return lock.begin(context.Background())
}

// Lock acquires the lock named resource. The lease is renewed until Unlock is called, unless the program has set a TTL
// or a Token; see "Leases" in the package documentation. options may be nil.
//
// Lock waits until ctx is done or Options.Wait has passed, and then returns an error that matches the context's error.
// After a deadline, the error also matches [ErrHeld] if another client holds the lock. If too few servers could vote,
// the error is [ErrNoQuorum] instead.
//
// ctx limits only the wait, so canceling it later does not release the lock. To get a context for the work, call
// [Lock.Context].
func (client *Client) Lock(ctx context.Context, resource string, options *Options) (*Lock, error) {
	return client.LockAll(ctx, []string{resource}, options)
}

// LockAll is like Lock, but takes up to 16 resources in any order. It acquires either all of them or none. With
// Options.Fence, one fencing token is valid for all of them.
func (client *Client) LockAll(ctx context.Context, resources []string, options *Options) (*Lock, error) {
	defer runtime.KeepAlive(client)
	return newLock(client.engine, resources, options).begin(ctx)
}

// Do acquires the lock as Lock does, calls work, and releases the lock (unless Options.Keep is set). It renews the
// lease while work runs. If renewal fails, the context passed to work is canceled before the lease expires. That
// context is derived from ctx, so a deadline applies to the work too; to limit only the wait, set Options.Wait.
//
// Do normally returns the error from work unchanged. However, if the lease was at risk or lost during the work, Do
// fails with that reason, even if work returns nil or a later renewal succeeded. If work fails as well, errors.Is and
// errors.As find both errors, except that context.Canceled matches only if ctx itself is done.
func (client *Client) Do(ctx context.Context, resource string, options *Options,
	work func(ctx context.Context, lock *Lock) error) error {
	defer runtime.KeepAlive(client)
	lock := newLock(client.engine, []string{resource}, options)
	lock.renew, lock.scope = true, scopeReleases
	if work == nil {
		return lock.failure(badArgument("work: expected a function, not nil"))
	}
	if given := lock.given; given != nil && given.Keep {
		// Check this now. Otherwise it would fail only after the work is done, and the lock would stay held.
		if given.Shared || given.Permits != 0 {
			return lock.failure(badArgument("Keep: cannot be combined with Shared or Permits"))
		}
		lock.scope, given.Keep = scopeKeeps, false
	}
	held, err := lock.begin(ctx)
	if err != nil {
		return err
	}
	return held.run(ctx, work)
}

// run calls work, and then releases or keeps the lock, even if work panics.
func (lock *Lock) run(ctx context.Context, work func(context.Context, *Lock) error) (err error) {
	lease := lock.context(ctx)
	defer func() {
		why, _ := lease.alarm.reason().(*Error) // After a release, the reason is context.Canceled, so why is nil.
		if ended, lost := lock.hasEnded(); ended && why == nil {
			why = lost // The work may have ignored that error.
		} else if !ended {
			late, _ := lock.endScope().(*Error)
			switch {
			case late == nil || late.cause == ErrNoQuorum: // The library asks the other servers later, so the work has not failed.
			case why != nil && why.cause != late.cause:
				why = why.and(late)
			case why == nil && (err == nil || late.cause == ErrLost || late.cause == ErrExpired):
				why = late
			}
		}
		lease.stop()
		if why != nil {
			err = interrupted(why, err, ctx.Err() == nil)
		}
	}()
	return inScope(lock.lockState, func() error { return work(lease, lock) })
}

// interrupted combines the error of the work with the reason why its lease was at risk or lost.
func interrupted(why *Error, work error, byLease bool) error {
	if work == nil || work == error(why) || byLease && work == context.Canceled {
		return why
	}
	both := why.and(work)
	both.Words += "; the work failed: " + printable(work.Error())
	both.byLease = byLease
	return both
}

// Adopt takes over a lease that another process has given up with [Lock.Leave]. Set options.Token to the token that it
// sent afterward. Adoption is not exclusive, so only one call may use that token. If Adopt returns an error, it has
// released nothing.
func (client *Client) Adopt(ctx context.Context, resource string, options *Options) (*Lock, error) {
	defer runtime.KeepAlive(client)
	lock := newLock(client.engine, []string{resource}, options)
	if lock.token == nil {
		return nil, lock.failure(badArgument("Token: expected the owner token of the other process"))
	}
	lock.first = opExtend
	return lock.begin(ctx)
}

// Holder describes the current holder of a lock, as returned by [Client.Peek].
type Holder struct {
	Remaining time.Duration // Time until the lease expires unless it is renewed, or -1 if it never expires.
	Shared    bool          // Whether the lock is held by readers.
}

// Peek reports whether any client currently holds the lock, and for how long. It returns a nil Holder if the lock is
// free. A semaphore counts as held while any of its permits is, with the time until the first of them expires.
func (client *Client) Peek(ctx context.Context, resource string) (*Holder, error) {
	defer runtime.KeepAlive(client)
	return client.engine.peek(ctx, resource)
}

// Metrics returns the client's metrics in the Prometheus text format. If label is not empty, each metric has the label
// client="LABEL".
func (client *Client) Metrics(label string) string {
	defer runtime.KeepAlive(client)
	text := ""
	client.engine.ask(func() { text = client.engine.metrics(label) })
	return text
}
