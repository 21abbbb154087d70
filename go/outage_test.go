package redlock

// Servers that are killed, hang, or come back: a minority of them costs nothing, and of a majority
// the program is notified in time.

import (
	"context"
	"errors"
	"testing"
	"time"
)

// three servers, and a client that would notice if it waited for one of them.
func three(t *testing.T, options Options) ([]*server, *Client) {
	t.Helper()
	servers := []*server{newServer(t), newServer(t), newServer(t)}
	options.NoRestartGuard = true
	options.ReconnectMax = 200 * time.Millisecond
	return servers, openedFor(t, urlsOf(servers), &options)
}

// worksAtOnce: ten locks are acquired before the timeout of a server that does not answer.
func worksAtOnce(t *testing.T, client *Client, what string) {
	t.Helper()
	ctx := within(t, 15*time.Second)
	for turn := 0; turn < 10; turn++ {
		if err := client.Do(ctx, "at once", nil, func(ctx context.Context, lock *Lock) error {
			if err := lock.Extend(); err != nil {
				return err
			}
			_, err := client.Peek(ctx, "at once")
			return err
		}); err != nil {
			t.Fatal(what, err)
		}
	}
}

func isOnAll(t *testing.T, servers []*server, client *Client) bool {
	t.Helper()
	lock := taken(t, client, "all", nil)
	defer func() { _ = lock.Unlock() }()
	return count(t, servers, "all") == len(servers)
}

func TestAServerThatIsMissingCostsNothing(t *testing.T) {
	t.Parallel()
	servers, client := three(t, Options{NodeTimeout: 30 * time.Second})
	held := taken(t, client, "held", &Options{Renew: true})
	ctx := held.Context(context.Background())
	until(t, "a key on all servers", func() bool { return isOnAll(t, servers, client) })
	servers[0].kill()
	worksAtOnce(t, client, "killed")
	servers[0].restart(t)
	until(t, "the server that came back", func() bool { return isOnAll(t, servers, client) && count(t, servers, "held") == 3 })
	if err := held.Extend(); err != nil { // Until then, the server that came back does not count for this lease.
		t.Error(err)
	}
	servers[1].freeze(t)
	worksAtOnce(t, client, "frozen")
	patient := &Options{NoRestartGuard: true, NodeTimeout: 30 * time.Second, ConnectTimeout: 30 * time.Second}
	worksAtOnce(t, openedFor(t, urlsOf(servers), patient), "new")
	servers[1].thaw(t)
	if ctx.Err() != nil || !held.Held() {
		t.Error("the lock that was held is not", ctx.Err())
	}
	if err := held.Unlock(); err != nil {
		t.Error(err)
	}
	until(t, "the end of all keys", func() bool { return count(t, servers, "held")+count(t, servers, "at once") == 0 })
}

func TestAnOutageOfTheMajorityIsToldInTime(t *testing.T) {
	t.Parallel()
	servers, client := three(t, Options{TTL: 8 * time.Second, NodeTimeout: 500 * time.Millisecond})
	lock := taken(t, client, "outage", &Options{Renew: true, AtRisk: 5 * time.Second})
	ctx := lock.Context(context.Background())
	for _, each := range servers[:2] {
		each.freeze(t)
		defer each.thaw(t)
	}
	if <-ctx.Done(); !lock.Held() {
		t.Error("told too late")
	}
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
	until(t, "the end of all keys", func() bool { return count(t, servers, "hang") == 0 })
}

func TestALockCanBeReleasedThoughTheServersAreGone(t *testing.T) {
	t.Parallel()
	servers, client := three(t, Options{})
	lock := taken(t, client, "gone", nil)
	err := client.Do(context.Background(), "work", nil, func(context.Context, *Lock) error {
		servers[0].kill()
		servers[1].kill()
		return nil
	})
	if err != nil {
		t.Error("the work was done:", err)
	}
	if err := lock.Extend(); !errors.Is(err, ErrNoQuorum) || !lock.Held() {
		t.Error(err, lock.Held())
	}
	if err := lock.Unlock(); !errors.Is(err, ErrNoQuorum) || lock.Held() {
		t.Error(err, lock.Held())
	}
	if _, err := client.Peek(context.Background(), "gone"); !errors.Is(err, ErrNoQuorum) {
		t.Error(err)
	}
	if _, err := client.TryLock("gone", nil); !errors.Is(err, ErrNoQuorum) {
		t.Error(err)
	}
}
