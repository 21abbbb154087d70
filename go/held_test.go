package redlock

// While a lock is released, nothing says that it is held: another client may have it at any moment.

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"
)

func TestALockIsNotHeldWhileItIsReleased(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	client := openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, TTL: time.Minute, NodeTimeout: 30 * time.Second})
	lock := taken(t, client, "release", nil)
	ctx := lock.Context(context.Background())
	only.freeze(t)
	ended := make(chan error, 1)
	go func() { ended <- lock.Unlock() }()
	<-ctx.Done()
	if lock.Held() {
		t.Error("held")
	}
	select {
	case err := <-ended:
		t.Fatal("the server has answered already", err)
	default:
	}
	only.thaw(t)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestCloseReleasesNoLockThatStillSeemsToBeHeld(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	client := openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, TTL: time.Minute})
	locks := make([]*Lock, 3000) // Releasing so many locks takes a moment.
	var all sync.WaitGroup
	for first := 0; first < 100; first++ {
		all.Add(1)
		go func(i int) {
			defer all.Done()
			for ; i < len(locks); i += 100 {
				locks[i], _ = client.Lock(context.Background(), fmt.Sprint("close:", i), nil)
			}
		}(first)
	}
	all.Wait()
	go client.Close()
	for left := len(locks); left > 0; {
		left = 0
		for i := 0; i < len(locks); i += len(locks) - 1 { // The first and the last one.
			if count(t, []*server{only}, fmt.Sprint("close:", i)) > 0 {
				left++
			} else if locks[i].Held() {
				t.Fatal(i, "is held, and another client can have it")
			}
		}
	}
}
