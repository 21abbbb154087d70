package redlock

// Do and Locker as scopes: what Close does to them, and how a Locker reports a loss. The rest is in test/conformance.

import (
	"context"
	"errors"
	"testing"
	"time"
)

// A Close that waits for such a lease fails the test.
var longLease = &Options{TTL: time.Minute}

func locked(t *testing.T, client *Client, resource string, options *Options) *Locker {
	t.Helper()
	locker, err := client.Locker(resource, options)
	if err != nil {
		t.Fatal(err)
	}
	locker.Lock()
	return locker
}

// inBackground calls a function in another goroutine. The result tells whether it has returned.
func inBackground(run func()) (returned func() bool) {
	done := make(chan struct{}, 1)
	go func() { run(); done <- struct{}{} }()
	return func() bool { return len(done) > 0 }
}

// beginWork calls Do in another goroutine, and returns when the work has begun.
func beginWork(t *testing.T, client *Client, resource string, work func(context.Context)) {
	begun := make(chan struct{}, 1)
	go client.Do(context.Background(), resource, longLease, func(ctx context.Context, _ *Lock) error {
		begun <- struct{}{}
		work(ctx)
		return nil
	})
	until(t, "the work", func() bool { return len(begun) > 0 })
}

func TestCloseWaitsUntilALockerIsUnlocked(t *testing.T) {
	t.Parallel()
	client, other := connected(t), connected(t)
	locker := locked(t, client, "scope:locker", longLease)
	taken(t, client, "scope:bare", longLease)
	closed := inBackground(client.Close)
	until(t, "the release of the bare lock", func() bool { return isFree(t, other, "scope:bare") })
	if locker.Held() || isFree(t, other, "scope:locker") || closed() {
		t.Error(locker.Held(), closed())
	}
	locker.Unlock()
	until(t, "Close", closed)
	if !isFree(t, other, "scope:locker") {
		t.Error("not released")
	}
}

func TestCloseDoesNotWaitForALockerOfItsOwnGoroutine(t *testing.T) {
	t.Parallel()
	var output logged
	client := openedFor(t, urlsOfCluster(t), &Options{Logger: output.logger()})
	until(t, "Close", inBackground(func() {
		defer locked(t, client, "scope:own", longLease).Unlock()
		client.Close()
	}))
	if isFree(t, connected(t), "scope:own") || len(output.with(`Locker.*"scope:own".*closed`)) != 1 {
		t.Error(output.with(""))
	}
}

func TestCloseInsideDoWaitsOnlyForOtherScopes(t *testing.T) {
	t.Parallel()
	client, other := connected(t), connected(t)
	interrupted, finish := make(chan struct{}, 1), make(chan struct{})
	beginWork(t, client, "scope:beside", func(ctx context.Context) { <-ctx.Done(); interrupted <- struct{}{}; <-finish })
	closed := inBackground(func() {
		err := client.Do(context.Background(), "scope:outer", longLease, func(ctx context.Context, _ *Lock) error {
			return client.Do(ctx, "scope:inner", longLease, func(context.Context, *Lock) error { client.Close(); return nil })
		})
		if !errors.Is(err, ErrClosed) {
			t.Error(err)
		}
	})
	<-interrupted
	if isFree(t, other, "scope:beside") || closed() {
		t.Error("released under the work")
	}
	close(finish)
	until(t, "Close", closed)
	if !isFree(t, other, "scope:beside") || isFree(t, other, "scope:outer") || isFree(t, other, "scope:inner") {
		t.Error("wrong locks were released")
	}
}

func TestWorkMayCloseAClientThatIsWaitingForIt(t *testing.T) {
	t.Parallel()
	client := connected(t)
	beginWork(t, client, "scope:twice", func(ctx context.Context) { <-ctx.Done(); client.Close() })
	until(t, "Close", inBackground(client.Close))
	if !isFree(t, connected(t), "scope:twice") {
		t.Error("not released")
	}
}

func TestWorkThatReturnsAsCloseBeginsStillKeepsItsLock(t *testing.T) {
	t.Parallel()
	client := connected(t)
	_ = client.Do(context.Background(), "scope:keep", &Options{TTL: time.Minute, Keep: true}, func(context.Context, *Lock) error {
		client.engine.closing.Store(true) // The first step of Close.
		return nil
	})
	client.Close()
	if isFree(t, connected(t), "scope:keep") {
		t.Error("released")
	}
}

func TestALockerWarnsOfALossAndOfNothingElse(t *testing.T) {
	t.Parallel()
	var output logged
	only := newServer(t)
	client := openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, Logger: output.logger()})
	locked(t, client, "healthy", nil).Unlock()

	locker := locked(t, client, "deleted", nil)
	askAll(t, []*server{only}, "DEL", "deleted")
	locker.Unlock()

	locker = locked(t, client, "expired", &Options{MaxHold: time.Second})
	until(t, "the expiry", func() bool { return !locker.Held() })
	locker.Unlock()

	locker = locked(t, client, "outage", nil)
	only.kill()
	locker.Unlock()

	if len(output.with("Locker")) != 2 || len(output.with(`^redlock: a Locker .*"(deleted|expired)"`)) != 2 {
		t.Error(output.with(""))
	}
}
