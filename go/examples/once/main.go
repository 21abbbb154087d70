// Once runs a job that every machine starts at about the same time, but that only one of them is to run.
//
//	REDLOCK_NODES=redis://a,redis://b,redis://c go run ./examples/once
//
// It exits with status 0 if this machine or another one has the job, and with status 1 if the job has failed or may not have run.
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
	case <-time.After(200 * time.Millisecond): // Stands for work.
		return nil
	}
}

func once(ctx context.Context, servers *redlock.Client, ttl time.Duration) error {
	patience, cancel := context.WithTimeout(ctx, ttl/2) // Less than the protection lasts.
	defer cancel()
	options := &redlock.Options{TTL: ttl, Renew: true, UnlessHeld: true}
	lock, err := servers.Lock(patience, "nightly", options)
	if errors.Is(err, redlock.ErrHeld) {
		return nil // Another machine has the job.
	}
	if err != nil {
		return err
	}
	defer lock.Leave() // Not Unlock: the lock stays, however the job ends.
	return job(lock.Context(ctx))
}

func run(ttl time.Duration) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	servers, err := redlock.Open(nil, nil)
	if err != nil {
		return err
	}
	defer servers.Close()
	return once(ctx, servers, ttl)
}

func main() {
	ttl := flag.Duration("ttl", time.Minute, "how long other machines are kept from repeating the job")
	flag.Parse()
	if err := run(*ttl); err != nil {
		log.Fatal(err)
	}
}
