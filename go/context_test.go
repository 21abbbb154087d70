package redlock

// Lock.Context: it ends before the lease does. Causes are in cause_test.go.

import (
	"context"
	"testing"
	"time"
)

type contextKey struct{}

func TestTheContextOfALockIsACopyOfItsParent(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "parent", &Options{Renew: true})
	parent, cancel := context.WithTimeout(context.WithValue(context.Background(), contextKey{}, 5), time.Hour)
	ctx, other := lock.Context(parent), lock.Context(context.Background())
	limit, _ := parent.Deadline()
	if got, limited := ctx.Deadline(); !limited || got != limit || ctx.Value(contextKey{}) != 5 {
		t.Error(got, limited, ctx.Value(contextKey{}))
	}
	cancel()
	if <-ctx.Done(); ctx.Err() != context.Canceled || other.Err() != nil || !lock.Held() {
		t.Error(ctx.Err(), other.Err(), lock.Held())
	}
	short := lock.Context(within(t, 10*time.Millisecond))
	if <-short.Done(); short.Err() != context.DeadlineExceeded {
		t.Error(short.Err())
	}
	if late := lock.Context(parent); late.Err() != context.Canceled {
		t.Error("its parent was over:", late.Err())
	}
}

func TestContextsThatAreDerivedEndWithTheLock(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "derived", nil)
	ctx := lock.Context(context.Background())
	canceled, cancel := context.WithCancel(ctx)
	defer cancel()
	limited, cancelToo := context.WithTimeout(context.WithValue(ctx, contextKey{}, 5), time.Hour)
	defer cancelToo()
	if canceled.Err() != nil || limited.Err() != nil {
		t.Error(canceled.Err(), limited.Err())
	}
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	for _, each := range []context.Context{ctx, canceled, limited, lock.Context(context.Background())} {
		if <-each.Done(); each.Err() != context.Canceled {
			t.Error(each.Err())
		}
	}
}

func TestALoopThatAsksTheContextStopsInTime(t *testing.T) {
	t.Parallel()
	client := connected(t)
	lock := taken(t, client, "loop", &Options{TTL: 2 * time.Second, AtRisk: time.Millisecond})
	ctx := lock.Context(context.Background())
	stalled := make(chan struct{})
	defer close(stalled)
	client.engine.do(func() { <-stalled }) // As if it did not get a processor: nothing can tell of the end.
	for ctx.Err() == nil {
		if !lock.Held() && ctx.Err() == nil {
			t.Fatal("it goes on after the lease")
		}
		time.Sleep(time.Millisecond)
	}
	if lock.Held() {
		t.Error("nothing was in its way")
	}
}

func TestAtRiskSaysHowEarlyAContextEnds(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "early", &Options{TTL: 20 * time.Second, AtRisk: 17 * time.Second})
	ctx := lock.Context(context.Background())
	if ctx.Err() != nil {
		t.Error(ctx.Err())
	}
	<-ctx.Done()
	if left := lock.Validity(); left == 0 || left > 18*time.Second {
		t.Error(left)
	}
	if err := lock.Extend(); err != nil {
		t.Error(err)
	}
	if again := lock.Context(context.Background()); ctx.Err() == nil || again.Err() != nil {
		t.Error("after Extend, a new one lives, and an old one does not:", ctx.Err(), again.Err())
	}
}
