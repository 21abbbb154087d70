//go:build go1.20

package redlock

// Why the context of a lock has ended.

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestTheCauseSaysWhyAContextHasEnded(t *testing.T) {
	t.Parallel()
	for name, each := range map[string]struct {
		options Options
		end     func(client *Client, lock *Lock)
		want    error
	}{
		"at risk":  {Options{AtRisk: 8 * time.Second}, func(*Client, *Lock) {}, ErrAtRisk},
		"released": {Options{}, func(_ *Client, lock *Lock) { _ = lock.Unlock() }, context.Canceled},
		"left":     {Options{}, func(_ *Client, lock *Lock) { _ = lock.Leave() }, context.Canceled},
		"lost": {Options{}, func(_ *Client, lock *Lock) {
			askAll(t, cluster(t), "SET", "cause:lost", "of another", "PX", "10000")
			_ = lock.Extend()
		}, ErrLost},
		"closed": {Options{}, func(client *Client, _ *Lock) { client.Close() }, ErrClosed},
	} {
		client := connected(t)
		lock := taken(t, client, "cause:"+name, &each.options)
		ctx := lock.Context(context.Background())
		derived, cancel := context.WithCancel(ctx)
		defer cancel()
		if cause := context.Cause(ctx); cause != nil && each.want != ErrAtRisk {
			t.Error(name, cause)
		}
		each.end(client, lock)
		<-derived.Done()
		for _, cause := range []error{context.Cause(ctx), context.Cause(derived), context.Cause(lock.Context(context.Background()))} {
			if !errors.Is(cause, each.want) {
				t.Errorf("%s: %v", name, cause)
			}
			if each.want != context.Canceled && !strings.HasPrefix(cause.Error(), `lock "cause:`+name+`": `) {
				t.Error("it does not name the lock:", cause)
			}
		}
		if ctx.Err() != context.Canceled {
			t.Error(name, ctx.Err())
		}
	}
}

func TestTheCauseOfAParentStays(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "cause of parent", nil)
	trouble := errors.New("the user has gone")
	parent, cancel := context.WithCancelCause(context.Background())
	ctx := lock.Context(parent)
	cancel(trouble)
	if <-ctx.Done(); context.Cause(ctx) != trouble {
		t.Error(context.Cause(ctx))
	}
	if err := lock.Unlock(); err != nil || context.Cause(ctx) != trouble {
		t.Error(err, context.Cause(ctx))
	}
}

func TestARiskThatComesBeforeTheContextEndsIt(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "early risk", &Options{TTL: time.Minute, MaxHold: 15 * time.Second, AtRisk: 20 * time.Second})
	until(t, "the risk", func() bool { return lock.cancelCause() != nil })
	if cause := context.Cause(lock.Context(context.Background())); !errors.Is(cause, ErrAtRisk) || !lock.Held() {
		t.Error(cause, lock.Held())
	}
}
