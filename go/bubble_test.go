//go:build go1.25

//go:debug asynctimerchan=0

package redlock

// Clients and bubbles of testing/synctest.

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestASharedClientWorksInBubbles(t *testing.T) {
	client := connected(t)
	outside := taken(t, client, "bubble:outside", &Options{Renew: true})
	for i := 0; i < 2; i++ {
		synctest.Test(t, func(t *testing.T) {
			lock, err := client.Lock(within(t, time.Hour), "bubble", &Options{Renew: true})
			if err != nil {
				t.Fatal(err)
			}
			ctx := lock.Context(context.Background())
			time.Sleep(time.Hour)
			if left := lock.Validity(); left <= 0 || left > time.Minute || ctx.Err() != nil || lock.Token() == "" {
				t.Error(left, ctx.Err())
			}
			if holder, err := client.Peek(t.Context(), "bubble"); holder == nil {
				t.Error(err)
			}
			if err := errors.Join(outside.Extend(), lock.Extend(), lock.Unlock()); err != nil || lock.Held() {
				t.Error(err)
			}
		})
	}
}

func TestDeadlinesInABubbleFollowItsClock(t *testing.T) {
	client := connected(t)
	taken(t, connected(t), "bubble:other", &Options{Renew: true})
	taken(t, client, "bubble:same", &Options{Renew: true})
	synctest.Test(t, func(t *testing.T) {
		work := func(ctx context.Context, _ *Lock) error { <-ctx.Done(); return ctx.Err() }
		for _, name := range []string{"bubble:other", "bubble:same"} {
			err := client.Do(t.Context(), name, &Options{Wait: time.Hour, OnWaiting: func(error) {}}, work)
			if !errors.Is(err, ErrHeld) || !errors.Is(err, context.DeadlineExceeded) {
				t.Error(err)
			}
		}
		if err := client.Do(within(t, time.Hour), "bubble:free", nil, work); err != context.DeadlineExceeded {
			t.Error(err)
		}
	})
}

func TestAHolderMaySleepWhileOthersInItsBubbleWait(t *testing.T) {
	client := connected(t)
	synctest.Test(t, func(t *testing.T) {
		var all sync.WaitGroup
		for i := 0; i < 3; i++ {
			all.Go(func() {
				sleep := func(context.Context, *Lock) error { time.Sleep(time.Minute); return nil }
				if err := client.Do(t.Context(), "bubble:turns", nil, sleep); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	})
}

func TestALeaseExpiresInABubble(t *testing.T) {
	client := connected(t)
	synctest.Test(t, func(t *testing.T) {
		lock, err := client.Lock(t.Context(), "bubble:expires", &Options{TTL: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		child, cancel := context.WithCancel(lock.Context(t.Context()))
		defer cancel()
		<-child.Done()
		for lock.Held() {
			time.Sleep(time.Second)
		}
	})
}

func TestAClientWorksInTheBubbleThatOpenedIt(t *testing.T) {
	urls := urlsOfCluster(t)
	synctest.Test(t, func(t *testing.T) {
		client, err := Open(urls, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		if err := client.Do(t.Context(), "bubble:own", nil, func(ctx context.Context, _ *Lock) error { return ctx.Err() }); err != nil {
			t.Error(err)
		}
	})
	runtime.GC() // A finalizer would now touch the channels of the bubble.
}

func TestWorkMaySleepWhileCloseWaitsInItsBubble(t *testing.T) {
	client := connected(t)
	synctest.Test(t, func(t *testing.T) {
		begun := make(chan struct{})
		go client.Do(t.Context(), "bubble:close", longLease, func(ctx context.Context, _ *Lock) error {
			close(begun)
			<-ctx.Done()
			time.Sleep(time.Minute)
			return nil
		})
		<-begun
		client.Close()
	})
	if !isFree(t, connected(t), "bubble:close") {
		t.Error("not released")
	}
}
