// Once runs a job that every machine starts at about the same time, but that only one of them should run.
//
//	REDLOCK_NODES=redis://a,redis://b,redis://c go run ./examples/once
//
// It connects a minute before the job, because a server that restarted during the day does not vote until then.
//
// It exits with status 0 if it ran the job or another machine holds the lock, and with status 1 if the job failed or
// may not have run anywhere.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"redlock"
)

func job(ctx context.Context) error {
	fmt.Println("The job runs.")
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(200 * time.Millisecond): // Simulates work.
		return nil
	}
}

func once(ctx context.Context, servers *redlock.Client, ttl time.Duration) error {
	// Wait must be shorter than the TTL. Keep holds the lock after the job, until its lease expires.
	options := &redlock.Options{TTL: ttl, Wait: ttl / 2, UnlessHeld: true, Keep: true}
	started := false
	err := servers.Do(ctx, "nightly", options, func(ctx context.Context, _ *redlock.Lock) error {
		started = true
		return job(ctx)
	})
	if !started && errors.Is(err, redlock.ErrHeld) {
		return nil // Another machine runs the job.
	}
	return err
}

func run(headStart, ttl time.Duration) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	servers, err := redlock.Open(nil, nil)
	if err != nil {
		return err
	}
	defer servers.Close()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(headStart):
		return once(ctx, servers, ttl)
	}
}

func main() {
	ttl := flag.Duration("ttl", time.Minute, "how long to keep other machines from repeating the job")
	headStart := flag.Duration("head-start", time.Minute, "how long to be connected before the job")
	flag.Parse()
	if err := run(*headStart, *ttl); err != nil {
		log.Fatal(err)
	}
}
