package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Workloads for a contended lock, as in ../nodejs/contended_lock.js.

// hold holds a lock while p.waiters goroutines wait for it, until the process is killed.
func hold(p plan) error {
	peer, err := kinds[p.peer](p.nodes)
	if err != nil {
		return err
	}
	ctx, name := context.Background(), fmt.Sprintf("bench:%d", os.Getpid())
	if err := peer.lock(name).acquire(ctx); err != nil {
		return err
	}
	fmt.Println("held")
	ended := make(chan error)
	for range p.waiters {
		go func() { ended <- peer.lock(name).acquire(ctx) }()
	}
	return errors.Join(errors.New("a wait has ended"), <-ended)
}

// turn contains the times at which a worker requested, acquired and released the lock, in µs. If it
// never got the lock, they are when it asked, when it gave up, and 0.
type turn [3]int64

// moment returns the time in µs, on a clock that all processes share.
func moment() int64 {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		panic(err)
	}
	return now.Nano() / 1000
}

func takeTurns(ctx context.Context, p plan, lock lock, until time.Time) ([]turn, error) {
	var turns []turn
	var failed error
	for time.Now().Before(until) {
		asked := moment()
		if err := lock.acquire(ctx); err != nil {
			return append(turns, turn{asked, moment(), 0}), fmt.Errorf("acquire: %w", err)
		}
		acquired := moment()
		time.Sleep(p.hold)
		turns = append(turns, turn{asked, acquired, moment()})
		if err := lock.release(); err != nil && failed == nil {
			failed = fmt.Errorf("release: %w", err)
		}
		time.Sleep(p.thinkMin + rand.N(p.thinkMax-p.thinkMin+1))
	}
	return turns, failed
}

// competed is the result of compete, which is printed as JSON.
type competed struct {
	Errors     int    `json:"errors"`
	FirstError string `json:"first_error"`
	Turns      []turn `json:"turns"`
}

// compete has workers take turns with each other, and with those of other processes.
func compete(p plan) (*competed, error) {
	peer, err := kinds[p.peer](p.nodes)
	if err != nil {
		return nil, err
	}
	defer peer.close()
	fmt.Println("begin")
	fmt.Scanln() // Wait for bench.py, like driver_wait() in c/driver_protocol.h.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	time.AfterFunc(p.measured+grace, cancel) // Some libraries fail to notice a free lock.
	until := time.Now().Add(p.measured)
	var guard sync.Mutex
	var running sync.WaitGroup
	all := &competed{Turns: []turn{}}
	for range p.concurrency {
		running.Go(func() {
			turns, err := takeTurns(ctx, p, peer.lock(p.resource), until)
			guard.Lock()
			defer guard.Unlock()
			all.Turns = append(all.Turns, turns...)
			if err != nil {
				all.Errors, all.FirstError = all.Errors+1, err.Error()
			}
		})
	}
	running.Wait()
	return all, nil
}
