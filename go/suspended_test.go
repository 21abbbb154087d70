package redlock

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// suspend makes the package see a machine that has slept for that long: the clock of Go stands still meanwhile.
func suspend(length time.Duration) {
	process.guard.Lock()
	defer process.guard.Unlock()
	before := suspension
	suspension = func() time.Duration { return before() + length }
	process.ahead.Store(0)
}

func TestALeaseEndsWhileTheMachineIsSuspended(t *testing.T) { // Not beside others: their leases would end, too.
	client := opened(t)
	for i, options := range []*Options{{TTL: time.Minute}, {TTL: time.Minute, Renew: true}} {
		lock := taken(t, client, fmt.Sprint("suspended:", i), options)
		ctx := lock.Context(context.Background())
		suspend(time.Hour)
		if lock.Held() || lock.Validity() != 0 {
			t.Error("held", i)
		}
		<-ctx.Done() // Although no timer is due for a long time.
		if err := lock.Unlock(); !errors.Is(err, ErrExpired) {
			t.Error(i, err)
		}
	}
	works(t, client)
}
