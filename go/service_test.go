package redlock

// OnQuorum, Drain, QuorumWait and Keep, where they meet goroutines, contexts and the types of this package.

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestOnQuorumDoesNotHoldUpTheClient(t *testing.T) {
	t.Parallel()
	var client *Client
	opened, done := make(chan struct{}), make(chan error)
	_, client = three(t, Options{OnQuorum: func(error) {
		<-opened
		done <- client.Do(context.Background(), "quorum", nil, func(context.Context, *Lock) error { return nil })
	}})
	works(t, client)
	close(opened)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestDrainEndsWithItsContextAndTheClientStaysDrained(t *testing.T) {
	t.Parallel()
	client := connected(t)
	lock := taken(t, client, "drain:held", &Options{Renew: true})
	if err := client.Drain(within(t, 100*time.Millisecond)); !errors.Is(err, context.DeadlineExceeded) || !lock.Held() {
		t.Error(err, lock.Held())
	}
	if _, err := client.TryLock("drain:new", nil); !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
}

func TestALockerHasNoQuorumWait(t *testing.T) {
	t.Parallel()
	if _, err := connected(t).Locker("quorum:locker", &Options{QuorumWait: time.Second}); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestKeepIsOnlyAnOptionOfDo(t *testing.T) {
	t.Parallel()
	_, err := connected(t).TryLock("keep:lock", &Options{Keep: true})
	refused(t, "Keep", true, err)
}
