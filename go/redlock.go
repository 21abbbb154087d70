// Package redlock is a lock for processes on several machines: only one of them at a time does a job. It keeps the lock on several
// independent Redis or Valkey servers, and keeps working while a minority of them is down. A server votes when its answer counts, and a
// lock needs the votes of a majority.
//
//	servers, err := redlock.Open(nil, nil) // Those in REDLOCK_NODES, or in the settings file of the machine.
//	if err != nil {
//		return err
//	}
//	defer servers.Close()
//	return servers.Do(ctx, "report", nil, func(ctx context.Context, lock *redlock.Lock) error {
//		return report(ctx) // No other process does this meanwhile.
//	})
//
// Do waits for the lock, renews it while the function runs, and releases it. For a lock that does not fit around one function:
//
//	lock, err := servers.Lock(ctx, "report", &redlock.Options{Renew: true})
//	if err != nil {
//		return err
//	}
//	defer lock.Unlock() // Whatever happens.
//	if err := report(lock.Context(ctx)); err != nil {
//		return err
//	}
//	return lock.Unlock() // An error if the lock was lost.
//
// # Leases
//
// A lock is a lease: it ends after its TTL, 10 s, unless it is renewed. If the process is paused for too long, or too few servers
// answer, the lease cannot be renewed, and another client may get the lock. So work under the context of Do, or under Lock.Context: that
// context ends before the lease does. Ask Lock.Held right before a step that must not happen twice.
//
// A lock stays held even if the program no longer refers to it, or to its Client: until its lease is over, or, with Renew, until the
// process ends.
//
// # Waiting and giving up
//
// Lock and Do wait until their context ends; without a limit, for as long as it takes. With Do, the same context also ends the work;
// the option Wait limits only the wait.
// TryLock does not wait. With the option UnlessHeld, Lock and Do do not wait while another client has the lock. With QuorumWait, they
// return ErrNoQuorum when too few servers could vote for that time, but still wait for another client as long as the context lasts.
//
// Thousands of goroutines can wait, in a queue. A goroutine that asks for a lock that it already holds waits for ever.
//
// If a lock has waited for a few seconds because too few servers can vote, the package logs why through package log. The option
// Logger redirects or silences that. To handle the reason of each wait yourself, set OnWaiting; to log each decision, set Trace.
//
// # The startup delay
//
// A server that has just started looks like one that has crashed and lost its locks, so it does not vote until it has run for MaxTTL, one
// minute by default. Servers that have run for longer usually grant the first lock at once. A single server on another machine is an
// exception: its delay begins when the first client connects. The log, or the error, has the time that is left. For tests on throw-away
// servers, give all clients a short MaxTTL.
//
// # Errors
//
// The text of an error has the name of the lock, the reason, and the answer of each server. errors.Is tells the reasons apart:
//
//   - ErrHeld: another client has the lock, so the work has not begun. Leave the work to that client, or try later.
//   - context.DeadlineExceeded: the deadline or Wait has passed. If another client had the lock until then, the error also matches
//     ErrHeld (except with UnlessHeld). A deadline during the work of Do does not.
//   - ErrNoQuorum: too few servers can vote for this client; another may still get the lock. Raise an alarm, and run "redlock status".
//   - ErrMismatch: other clients use other servers, another key format or another longest TTL, and Mismatch is "refuse". Give all clients
//     the same settings.
//   - ErrAtRisk, ErrExpired, ErrLost: the lease was about to end, or had ended, before the lock was released. Stop: another client may do
//     the same work.
//   - context.Canceled, ErrClosed: the program has ended the wait, or has drained or closed the client. Nothing to do.
//   - Any other: an argument is wrong, or the lock is busy with another call. Correct the program.
//
// # Passwords and TLS
//
// The settings file of the machine can have both, and then the program needs no option. Otherwise:
//
//   - A password: write redis://USER:PASSWORD@lock1, or set the option CredentialsFile.
//   - A password that changes, such as the token of a cloud service: set Credentials, a function that is called at each log-in.
//   - TLS: write rediss://lock1. For certificates of your own, set TLSCAFile, TLSCertFile and TLSKeyFile; or TLS, a *tls.Config. An image
//     made FROM scratch trusts no authority: copy /etc/ssl/certs/ca-certificates.crt into it.
//
// Only the URL turns TLS on. If no server has a rediss:// URL, the client logs one warning about its unused TLS settings. However, if the
// option TLS is set and a password would be sent in clear text, Open and SetNodes return ErrInvalid.
//
// # Programs that end
//
// os.Exit, log.Fatal and signals without a handler end a program without Unlock or Close. Its locks are then free when their leases are
// over. To release them at once, let signal.NotifyContext(ctx, syscall.SIGTERM) end the context of Do. A service that is to finish its
// work calls Client.Drain first, and then Close. For its health check, see the option OnQuorum.
//
// # Other servers
//
// Client.SetNodes moves a running program to other servers, with all its locks.
//
// # Tests
//
// A client that was opened outside a bubble of testing/synctest can be used inside one. Leases still run in real time.
//
// # Source
//
// The package is the C library libredlock, translated to Go. It needs no C compiler, no installed library and no other module.
package redlock

import (
	"context"
	"runtime"
	"time"
)

// Client is connected to all servers. One is enough for the whole program: all goroutines can use it. A client that nothing refers to
// any more closes itself, but not while it holds a lock.
type Client struct{ engine *engine }

// String shows nothing of the client, whose URLs and options may contain secrets.
func (client Client) String() string { return "redlock.Client" }

// GoString is the same for %#v.
func (client Client) GoString() string { return client.String() }

// Open makes a client of the servers in urls, such as "redis://lock1" or "rediss://user:password@lock1:6380". It does not wait for
// connections: the first Lock does.
//
// Without urls, the client has the servers in the environment variable REDLOCK_NODES, or those in the settings file of the machine, and
// also the other settings in that file: see redlock.conf(5). An option that is set here overrides the file. With urls, the file is not
// read. The element "|" separates an old and a new list: see SetNodes.
//
// Windows has no default settings file: set the environment variable REDLOCK_CONFIG to the path of one.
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
			go client.engine.close()
		} else { // The next garbage collection asks again.
			runtime.SetFinalizer(client, (*Client).closeUnused)
		}
	})
}

// Close releases all locks, ends all waits, and then the connections. It waits up to a second for a warning that Logger is still writing.
func (client *Client) Close() {
	client.engine.closing.Store(true)
	client.engine.close()
}

// SetNodes moves to other servers while the program runs. Locks that are held stay held. Call it when the list of servers has changed, for
// example at SIGHUP. urls are as for Open: without them, the settings of the machine are read again.
//
// SetNodes returns when a majority of the new servers can vote and the client uses them. The context ends only the wait: the client keeps
// its present servers, and changes as soon as it can. The Error then has the reason of each server, and Lists. If another call of SetNodes
// replaces this one, the error is context.Canceled.
//
// A list that shares no majority with the present one is refused. So first give all clients both lists: the old URLs, "|", and the new
// URLs. Only then give any client the new list alone.
func (client *Client) SetNodes(ctx context.Context, urls []string) error {
	defer runtime.KeepAlive(client)
	return client.engine.setNodes(ctx, urls)
}

// Drain lets the program finish the work for which it holds locks, before Close. From now on Lock and Do return ErrClosed, also in
// goroutines that wait already. Drain returns when no lock is held any more, or with the error of the context if that ends first. Close
// releases the locks that are still held.
func (client *Client) Drain(ctx context.Context) error {
	defer runtime.KeepAlive(client)
	return client.engine.drain(ctx)
}

// TryLock does not wait for the lock: if another client has it, the error is ErrHeld.
func (client *Client) TryLock(resource string, options *Options) (*Lock, error) {
	defer runtime.KeepAlive(client) // Or it could close itself meanwhile.
	lock := newLock(client.engine, []string{resource}, options)
	if options != nil && options.Wait != 0 {
		return nil, lock.failure(badArgument("Wait: not for TryLock, which does not wait"))
	}
	lock.limit = 0
	return lock.begin(context.Background())
}

// Lock waits for the lock until the context ends or Options.Wait has passed. The error then matches that of the context, and after a
// deadline also ErrHeld if another client has the lock. It is ErrNoQuorum if too few servers could vote.
// The context limits only the wait: it may end while the lock is held. For the work, see Lock.Context.
func (client *Client) Lock(ctx context.Context, resource string, options *Options) (*Lock, error) {
	return client.LockAll(ctx, []string{resource}, options)
}

// LockAll is Lock for several resources, up to 16 in any order: the lock holds all of them, or none.
func (client *Client) LockAll(ctx context.Context, resources []string, options *Options) (*Lock, error) {
	defer runtime.KeepAlive(client)
	return newLock(client.engine, resources, options).begin(ctx)
}

// Do waits for the lock as Lock does, holds it while work runs, and releases it. The lease is renewed meanwhile; if that fails, the
// context of the work ends before the lease does. ctx ends the work, too: to limit only the wait, set Options.Wait. With the option
// Keep, Do does not release the lock.
//
// Do normally returns the error of the work unchanged. However, if the lease was at risk or lost during the work, Do fails with that
// reason, even if the work returns nil or a later renewal has succeeded. If the work fails as well, errors.Is and errors.As find both
// errors, except that context.Canceled matches only if ctx has ended.
func (client *Client) Do(ctx context.Context, resource string, options *Options,
	work func(ctx context.Context, lock *Lock) error) error {
	defer runtime.KeepAlive(client)
	lock, end := newLock(client.engine, []string{resource}, options), (*Lock).Unlock
	lock.renew = true
	if work == nil {
		return lock.failure(badArgument("work: expected a function, not nil"))
	}
	if given := lock.given; given != nil && given.Keep {
		if given.Shared || given.Permits != 0 { // Else this would come out when the work is done, and the lock would stay held.
			return lock.failure(badArgument("Keep: not with Shared or Permits"))
		}
		end, given.Keep = (*Lock).Leave, false
	}
	if _, err := lock.begin(ctx); err != nil {
		return err
	}
	return lock.run(ctx, work, end)
}

// run does the work, and ends the lock however the work ends.
func (lock *Lock) run(ctx context.Context, work func(context.Context, *Lock) error, end func(*Lock) error) (err error) {
	lease := lock.context(ctx)
	defer func() {
		why, _ := lease.alarm.reason().(*Error) // A release is no Error.
		if !lock.hasEnded() {
			late, _ := end(lock).(*Error)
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
	return work(lease, lock)
}

// interrupted adds the error of the work to the reason why its lease has ended.
func interrupted(why *Error, work error, byLease bool) error {
	if work == nil || work == error(why) || byLease && work == context.Canceled {
		return why
	}
	both := why.and(work)
	both.Words += "; the work failed: " + printable(work.Error())
	both.ours = byLease
	return both
}

// Adopt continues the lease of another process, which has called Leave or still holds the lock. options.Token is the Token of that lock.
// If Adopt returns an error, it has released nothing: the other process may still rely on the lock.
func (client *Client) Adopt(ctx context.Context, resource string, options *Options) (*Lock, error) {
	defer runtime.KeepAlive(client)
	lock := newLock(client.engine, []string{resource}, options)
	if lock.token == nil {
		return nil, lock.failure(badArgument("Token: expected the owner token of the other process"))
	}
	lock.first = opExtend
	return lock.begin(ctx)
}

// Holder is the client that has a lock, or its readers.
type Holder struct {
	Remaining time.Duration // Until the lease ends, unless it is renewed; -1: it never ends.
	Shared    bool          // Readers have the lock.
}

// Peek tells whether any client has the lock now, and for how long; nil: it is free.
func (client *Client) Peek(ctx context.Context, resource string) (*Holder, error) {
	defer runtime.KeepAlive(client)
	return client.engine.peek(ctx, resource)
}

// Metrics returns numbers for Prometheus, as text. Each has the label client="LABEL", unless label is "".
func (client *Client) Metrics(label string) string {
	defer runtime.KeepAlive(client)
	text := ""
	client.engine.ask(func() { text = client.engine.metrics(label) })
	return text
}
