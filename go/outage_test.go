package redlock

// Contexts during an outage of a majority of the servers.

import (
	"context"
	"errors"
	"testing"
	"time"
)

// three returns three new servers, and a client of them.
func three(t *testing.T, options Options) ([]*server, *Client) {
	t.Helper()
	servers := []*server{newServer(t), newServer(t), newServer(t)}
	options.NoRestartGuard = true
	options.ReconnectMax = 200 * time.Millisecond
	return servers, openedFor(t, urlsOf(servers), &options)
}

func TestOnlyNewContextsLastAfterALateRenewal(t *testing.T) {
	t.Parallel()
	servers, client := three(t, Options{TTL: 8 * time.Second, NodeTimeout: 500 * time.Millisecond})
	lock := taken(t, client, "outage", &Options{Renew: true, AtRisk: 5 * time.Second})
	ctx := lock.Context(context.Background())
	for _, each := range servers[:2] {
		each.freeze(t)
		defer each.thaw(t)
	}
	<-ctx.Done()
	servers[0].thaw(t)
	until(t, "a renewal", func() bool { return lock.Context(context.Background()).Err() == nil })
	if ctx.Err() == nil || !lock.Held() {
		t.Error("the old context goes on", ctx.Err())
	}
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
}

func TestAWaitEndsWithItsContextThoughTheServersHang(t *testing.T) {
	t.Parallel()
	servers, client := three(t, Options{NodeTimeout: 30 * time.Second, ConnectTimeout: 30 * time.Second})
	taken(t, client, "first", nil)
	servers[0].freeze(t)
	servers[1].freeze(t)
	begun := time.Now()
	_, err := client.Lock(within(t, 300*time.Millisecond), "hang", nil)
	var why *Error
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, ErrNoQuorum) || !errors.As(err, &why) || len(why.Answers) != 3 {
		t.Errorf("%+v", err)
	}
	if lasted := time.Since(begun); lasted > 20*time.Second {
		t.Error("it has waited for the servers:", lasted)
	}
	servers[0].thaw(t)
	servers[1].thaw(t)
}
