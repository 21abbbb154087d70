package redlock

// When the program has dropped a lock that is renewed by default, and when it has not.

import (
	"context"
	"runtime"
	"testing"
)

func TestOnlyALockThatTheProgramCannotUseIsDropped(t *testing.T) {
	t.Parallel()
	var output logged
	client := openedFor(t, urlsOfCluster(t), &Options{Logger: output.logger()})
	canceled, cancel := context.WithCancel(context.Background())

	defer taken(t, client, "drop:deferred", nil).Unlock()
	ctx := taken(t, client, "drop:context", nil).Context(context.Background())
	done := taken(t, client, "drop:channel", nil).Context(context.Background()).Done()
	copied := *taken(t, client, "drop:copied", nil)
	taken(t, client, "drop:asked", &Options{Renew: true})
	_ = taken(t, client, "drop:released", nil).Unlock()
	_ = taken(t, client, "drop:left", nil).Leave()

	taken(t, client, "drop:forgotten", nil)
	taken(t, client, "drop:forgotten permit", &Options{Permits: 2})
	taken(t, client, "drop:forgotten context", nil).Context(canceled)
	cancel()
	func() {
		var lock *Lock
		lock = taken(t, client, "drop:forgotten callback", &Options{OnWaiting: func(error) { _ = lock }})
	}()

	until(t, "the warnings", func() bool { runtime.GC(); return len(output.with(`"drop:forgotten.*no longer renewed`)) == 4 })
	collect()
	if lines := output.with("drop:"); len(lines) != 4 {
		t.Error(lines)
	}
	client.engine.ask(func() {
		renewed := 0
		for _, lock := range client.engine.leases {
			if client.engine.module.Xrenewal(lock.lease) != notRenewed {
				renewed++
			}
		}
		if renewed != 5 {
			t.Error(renewed, "leases are renewed")
		}
	})
	if ctx.Err() != nil || !copied.Held() {
		t.Error(ctx.Err())
	}
	runtime.KeepAlive(done)
}
