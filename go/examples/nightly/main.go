// Nightly runs a job that only one machine may run at a time, and stops it if the lock is lost.
//
//	REDLOCK_NODES=redis://a,redis://b,redis://c go run ./examples/nightly
//
// It waits up to 5 seconds for the lock. Ctrl-C or SIGTERM cancels the wait or the job, and releases the lock.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"redlock"
)

func job(ctx context.Context, lock *redlock.Lock) error {
	for step := 1; step <= 5; step++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(50 * time.Millisecond): // Simulates work.
		}
		if !lock.Held() { // After a pause, the context may be canceled late.
			return redlock.ErrExpired
		}
		fmt.Println("step", step)
	}
	return nil
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	servers, err := redlock.Open(nil, nil)
	if err != nil {
		return err
	}
	defer servers.Close()
	waitCtx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	lock, err := servers.Lock(waitCtx, "nightly-report", nil)
	if err != nil {
		return err
	}
	if err := job(lock.Context(ctx), lock); err != nil {
		return err // The deferred Close releases the lock.
	}
	return lock.Unlock()
}

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}
