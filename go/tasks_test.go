package redlock

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// turn queues tasks in a known order while the engine is stalled, so that one turn finds them all.
type turn struct {
	t       *testing.T
	e       *engine
	resume  chan struct{}
	results chan error
	queued  int
}

func stall(t *testing.T, client *Client) *turn {
	next := &turn{t: t, e: client.engine, resume: make(chan struct{}), results: make(chan error, 100)}
	stalled := make(chan struct{})
	next.e.do(func() { close(stalled); <-next.resume })
	<-stalled
	return next
}

// add calls a function that submits one task, and returns when that is queued.
func (next *turn) add(call func() error) {
	go func() { next.results <- call() }()
	next.queued++
	until(next.t, "the task", func() bool {
		next.e.guard.Lock()
		defer next.e.guard.Unlock()
		return len(next.e.tasks) >= next.queued
	})
}

// run lets the engine go on, and returns the results in any order.
func (next *turn) run() (results []error) {
	close(next.resume)
	for len(results) < next.queued {
		select {
		case err := <-next.results:
			results = append(results, err)
		case <-within(next.t, time.Minute).Done():
			next.t.Fatalf("%d of %d calls have returned", len(results), next.queued)
		}
	}
	return results
}

func manyHeld(t *testing.T, client *Client, prefix string) (locks []*Lock) {
	for i := 0; i < manyReleases; i++ {
		locks = append(locks, taken(t, client, fmt.Sprint(prefix, i), nil))
	}
	return locks
}

func locking(client *Client, name string) func() error {
	return func() error {
		_, err := client.Lock(context.Background(), name, nil)
		return err
	}
}

func TestAnAcquireThatOvertakesTheReleaseOfItsLockGetsIt(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	client := openedFor(t, urlsOf([]*server{only}), &Options{NoRestartGuard: true})
	locks := manyHeld(t, client, "overtaken:")
	next := stall(t, client)
	for _, lock := range locks {
		next.add(lock.Unlock)
	}
	next.add(locking(client, "overtaken:0"))
	for _, err := range next.run() {
		if err != nil {
			t.Error(err)
		}
	}
	if left := only.ask(t, "KEYS", "overtaken:?"); strings.Count(left, "overtaken:") != 1 || !strings.Contains(left, "overtaken:0") {
		t.Error("the server has", left)
	}
}

func TestOnlyAnAcquireOvertakesAReleaseOfTheSameTurn(t *testing.T) {
	t.Parallel()
	client := connected(t)
	locks := manyHeld(t, client, "in order:")
	next := stall(t, client)
	next.add(locking(client, "in order"))
	for _, lock := range locks {
		next.add(lock.Unlock)
	}
	next.add(func() (err error) {
		client.engine.ask(func() {
			if left := len(client.engine.releases); left > 0 {
				err = fmt.Errorf("%d earlier releases have not started", left)
			}
		})
		return err
	})
	for _, err := range next.run() {
		if err != nil {
			t.Error(err)
		}
	}
}

func TestOperationsThatAreQueuedWhenTheEngineFailsReturn(t *testing.T) {
	t.Parallel()
	client := connected(t)
	held := taken(t, client, "queued:held", nil)
	next := stall(t, client)
	next.add(func() error {
		client.engine.ask(func() { panic("on purpose") })
		return ErrClosed
	})
	next.add(locking(client, "queued:new"))
	next.add(held.Unlock)
	for _, err := range next.run() {
		if !errors.Is(err, ErrClosed) {
			t.Error(err)
		}
	}
}

func TestTheEngineDoesNotWaitForAGoroutineThatIsInACallback(t *testing.T) {
	t.Parallel()
	client, other := connected(t), connected(t)
	first := taken(t, other, "in a callback", nil)
	entered, leave, ended := make(chan struct{}), make(chan struct{}), make(chan error)
	var once sync.Once
	go func() {
		block := func(error) { once.Do(func() { close(entered) }); <-leave }
		_, err := client.Lock(context.Background(), "in a callback", &Options{OnWaiting: block})
		ended <- err
	}()
	<-entered
	if err := first.Unlock(); err != nil {
		t.Fatal(err)
	}
	until(t, "the grant", func() bool { return strings.Contains(client.Metrics(""), "redlock_locks_held 1") })
	if n := client.engine.waking.Load(); n != 0 {
		t.Error("the engine expects", n, "goroutines")
	}
	close(leave)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestEveryGoroutineThatIsWokenIsCountedOnce(t *testing.T) {
	t.Parallel()
	client := connected(t)
	var all sync.WaitGroup
	for i := 0; i < 32; i++ {
		all.Add(1)
		go func(name string) {
			defer all.Done()
			for round := 0; round < 20; round++ {
				ctx, cancel := context.WithCancel(context.Background())
				if round%2 == 0 {
					go cancel() // It races with the grant.
				}
				if lock, err := client.Lock(ctx, name, nil); err == nil {
					all.Add(1)
					go func() { defer all.Done(); _ = lock.Extend() }() // Two goroutines wait for one lock.
					_ = lock.Unlock()
				}
				cancel()
			}
		}(fmt.Sprint("counted:", i))
	}
	all.Wait()
	if n := client.engine.waking.Load(); n != 0 {
		t.Error("the engine expects", n, "goroutines")
	}
}
