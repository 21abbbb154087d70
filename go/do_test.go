package redlock

// Do: work under a lock.

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"testing"
	"time"
)

func TestDoReturnsTheErrorOfTheWorkAndReleases(t *testing.T) {
	t.Parallel()
	client := connected(t)
	trouble := errors.New("its own")
	for _, want := range []error{nil, trouble, context.Canceled, fmt.Errorf("a part: %w", context.DeadlineExceeded)} {
		options := Options{TTL: 3 * time.Second}
		err := client.Do(context.Background(), "do", &options, func(ctx context.Context, lock *Lock) error {
			if !lock.Held() || ctx.Err() != nil || isFree(t, client, "do") {
				t.Error("not held")
			}
			return want
		})
		if err != want || options.Renew {
			t.Error(err, "in place of", want, options.Renew)
		}
		if !isFree(t, client, "do") {
			t.Error("not released")
		}
	}
}

func TestDoReleasesHoweverTheWorkEnds(t *testing.T) {
	t.Parallel()
	client := connected(t)
	for name, end := range map[string]func(){
		"panic":  func() { panic("its own") },
		"Goexit": runtime.Goexit,
	} {
		ended := make(chan interface{})
		go func() {
			defer func() { ended <- recover() }()
			_ = client.Do(context.Background(), "do:end", nil, func(context.Context, *Lock) error { end(); return nil })
			t.Error(name, "did not end it")
		}()
		if why := <-ended; name == "panic" && why != "its own" {
			t.Error(why)
		}
		if !isFree(t, client, "do:end") {
			t.Error("not released after", name)
		}
	}
}

func TestDoReportsALossRatherThanTheContextThatItEnded(t *testing.T) {
	t.Parallel()
	err := connected(t).Do(context.Background(), "do:lost", &Options{TTL: 6 * time.Second}, func(ctx context.Context, _ *Lock) error {
		askAll(t, cluster(t), "SET", "do:lost", "of another")
		defer askAll(t, cluster(t), "DEL", "do:lost")
		<-ctx.Done()
		return fmt.Errorf("stopped: %w", ctx.Err())
	})
	if !errors.Is(err, ErrLost) || errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestDoEndsWithItsContext(t *testing.T) {
	t.Parallel()
	client := connected(t)
	never := func(context.Context, *Lock) error { t.Error("it ran"); return nil }
	ctx, cancel := context.WithCancel(context.Background())
	err := client.Do(ctx, "do:ctx", nil, func(ctx context.Context, _ *Lock) error {
		if err := client.Do(within(t, 100*time.Millisecond), "do:ctx", nil, never); !errors.Is(err, context.DeadlineExceeded) {
			t.Error("the same lock twice:", err)
		}
		cancel()
		<-ctx.Done()
		return ctx.Err()
	})
	if err != context.Canceled {
		t.Error(err)
	}
	if err := client.Do(ctx, "do:ctx", nil, never); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if !isFree(t, client, "do:ctx") {
		t.Error("not released")
	}
}
