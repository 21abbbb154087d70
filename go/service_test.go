package redlock

// What a service needs: its health, waits that end while no client gets a lock, and an end that finishes the work.

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestOnQuorumSaysWhetherLocksCanBeAcquired(t *testing.T) {
	t.Parallel()
	changes := make(chan error, 10)
	servers, _ := three(t, Options{OnQuorum: func(why error) { changes <- why }})
	if why := <-changes; why != nil {
		t.Error("at first:", why)
	}
	servers[0].kill()
	servers[1].kill()
	var all *Error
	why := <-changes
	if !errors.Is(why, ErrNoQuorum) || !errors.As(why, &all) || len(all.Answers) != 3 ||
		!strings.Contains(why.Error(), strings.TrimPrefix(servers[0].url(), "redis://")+": unreachable") {
		t.Error(why)
	}
	servers[0].restart(t)
	if why := <-changes; why != nil {
		t.Error("after all:", why)
	}
}

func TestOnQuorumDoesNotHoldUpTheClient(t *testing.T) {
	t.Parallel()
	var client *Client
	opened, done := make(chan struct{}), make(chan error)
	_, client = three(t, Options{OnQuorum: func(error) {
		<-opened
		done <- client.Do(context.Background(), "quorum", nil, func(context.Context, *Lock) error { return nil })
	}})
	works(t, client)
	close(opened)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestQuorumWaitEndsAWaitThatNoClientGetsTheLockIn(t *testing.T) {
	t.Parallel()
	servers, client := three(t, Options{})
	lock := taken(t, client, "quorum:busy", nil)
	acquired := make(chan error)
	go func() { // It waits for another client, and not for servers.
		next, err := client.Lock(context.Background(), "quorum:busy", &Options{QuorumWait: time.Millisecond})
		if err == nil {
			err = next.Unlock()
		}
		acquired <- err
	}()
	awaitWaits(t, client, "1")
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	if err := <-acquired; err != nil {
		t.Error(err)
	}
	servers[0].kill()
	servers[1].kill()
	for _, options := range []Options{{QuorumWait: time.Millisecond}, {QuorumWait: time.Second}, {QuorumWait: time.Second, Permits: 2}} {
		if _, err := client.Lock(context.Background(), "quorum:gone", &options); !errors.Is(err, ErrNoQuorum) {
			t.Error(options.QuorumWait, options.Permits, err)
		}
	}
	if _, err := client.Locker("quorum:locker", &Options{QuorumWait: time.Second}); !errors.Is(err, ErrInvalid) {
		t.Error("a Locker gives up:", err)
	}
}

func TestDrainLetsTheWorkEndAndBeginsNothingNew(t *testing.T) {
	t.Parallel()
	other, client := connected(t), connected(t)
	taken(t, other, "drain:other", &Options{Renew: true})
	begun, finish, worked, waited := make(chan struct{}), make(chan struct{}), make(chan error, 1), make(chan error, 1)
	go func() {
		worked <- client.Do(context.Background(), "drain:work", nil, func(ctx context.Context, lock *Lock) error {
			close(begun)
			<-finish
			if err := lock.Extend(); err != nil {
				return err
			}
			return ctx.Err()
		})
	}()
	go func() { _, err := client.Lock(context.Background(), "drain:other", nil); waited <- err }()
	<-begun
	awaitWaits(t, client, "1")
	if err := client.Drain(within(t, 100*time.Millisecond)); !errors.Is(err, context.DeadlineExceeded) {
		t.Error("while a lock is held:", err)
	}
	if err := <-waited; !errors.Is(err, ErrClosed) {
		t.Error("a wait:", err)
	}
	if _, err := client.TryLock("drain:new", nil); !errors.Is(err, ErrClosed) {
		t.Error("a new lock:", err)
	}
	if _, err := client.Adopt(context.Background(), "drain:other", &Options{Token: "a"}); !errors.Is(err, ErrClosed) {
		t.Error("the lock of another process:", err)
	}
	close(finish)
	if err := client.Drain(context.Background()); err != nil {
		t.Error(err)
	}
	if err := <-worked; err != nil {
		t.Error("the work:", err)
	}
	if !isFree(t, other, "drain:work") {
		t.Error("not released")
	}
	client.Close()
	if err := client.Drain(context.Background()); !errors.Is(err, ErrClosed) {
		t.Error("a closed client:", err)
	}
}

func TestCloseEndsADrain(t *testing.T) {
	t.Parallel()
	client := connected(t)
	lock := taken(t, client, "drain:close", &Options{Renew: true})
	drained := make(chan error)
	go func() { drained <- client.Drain(context.Background()) }()
	until(t, "the drain", func() bool { _, err := client.TryLock("drain:new", nil); return errors.Is(err, ErrClosed) })
	client.Close()
	if err := <-drained; !errors.Is(err, ErrClosed) || lock.Held() {
		t.Error(err, lock.Held())
	}
}

func TestDoKeepsTheLockAfterTheWork(t *testing.T) {
	t.Parallel()
	other, client := connected(t), connected(t)
	trouble := errors.New("its own")
	for _, want := range []error{nil, trouble} {
		name := "keep:" + map[bool]string{true: "done", false: "failed"}[want == nil]
		options := &Options{TTL: time.Minute, Keep: true}
		if err := client.Do(context.Background(), name, options, func(context.Context, *Lock) error { return want }); err != want {
			t.Error(err)
		}
		if isFree(t, other, name) {
			t.Error(name, "was released")
		}
		askAll(t, cluster(t), "DEL", name)
	}
	never := func(context.Context, *Lock) error { t.Error("it ran"); return nil }
	for _, options := range []Options{{Keep: true, Shared: true}, {Keep: true, Permits: 2}} {
		refused(t, "Keep", true, client.Do(context.Background(), "keep:readers", &options, never))
	}
	_, err := client.TryLock("keep:lock", &Options{Keep: true})
	refused(t, "Keep", true, err)
}
