package redlock

// On the servers in REDLOCK_NODES: see TestMain.

import (
	"context"
	"errors"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

func opened(t *testing.T) *Client {
	t.Helper()
	if os.Getenv("REDLOCK_NODES") == "" {
		t.Skip("REDLOCK_NODES is not set")
	}
	client, err := Open(strings.Split(os.Getenv("REDLOCK_NODES"), ","), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func taken(t *testing.T, client *Client, resource string, options *Options) *Lock {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	lock, err := client.Lock(ctx, resource, options)
	if err != nil {
		t.Fatal(err)
	}
	return lock
}

// lateTimer is a context whose time is up, though its timer has not fired: as on a busy processor.
type lateTimer struct{ context.Context }

func (lateTimer) Deadline() (time.Time, bool) { return time.Now().Add(-time.Second), true }

// secretLimit is a context that ends at a moment that it does not tell before.
type secretLimit struct{ context.Context }

func (secretLimit) Deadline() (time.Time, bool) { return time.Time{}, false }

func TestADeadlineEndsAWaitWhateverTheTimerDoes(t *testing.T) {
	client := opened(t)
	holder := taken(t, client, "go:deadline", &Options{Renew: true})
	if _, err := client.Lock(lateTimer{context.Background()}, "go:deadline", nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if _, err := client.Lock(secretLimit{ctx}, "go:deadline", nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
	if err := holder.Unlock(); err != nil {
		t.Error(err)
	}
}

// collect makes sure that finalizers have run for all that nothing refers to.
func collect() {
	for i := 0; i < 5; i++ {
		runtime.GC()
		time.Sleep(20 * time.Millisecond)
	}
}

func TestGoroutinesOfTwoClientsTakeTurns(t *testing.T) {
	const turns = 10
	clients := []*Client{opened(t), opened(t)}
	count, inside := 0, 0
	var all sync.WaitGroup

	for i := 0; i < 8; i++ {
		all.Add(1)
		go func(client *Client) {
			defer all.Done()
			for turn := 0; turn < turns; turn++ {
				lock, err := client.Lock(context.Background(), "go:c", nil)
				if err != nil {
					t.Error(err)
					return
				}
				inside++
				if inside != 1 || !lock.Held() {
					t.Error("not alone")
				}
				count++
				inside--
				if err := lock.Unlock(); err != nil {
					t.Error(err)
				}
			}
		}(clients[i%2])
	}
	all.Wait()
	if count != 8*turns {
		t.Error(count)
	}
}

func TestGoroutinesShareALocker(t *testing.T) {
	client := opened(t)
	shared, err := client.Locker("go:locker", nil)
	if err != nil {
		t.Fatal(err)
	}
	var locker sync.Locker = shared
	var all sync.WaitGroup
	count := 0
	for i := 0; i < 8; i++ {
		all.Add(1)
		go func() {
			defer all.Done()
			locker.Lock()
			defer locker.Unlock()
			if _, err := client.TryLock("go:locker", nil); !shared.Held() || !errors.Is(err, ErrHeld) {
				t.Error("not held", err)
			}
			count++
		}()
	}
	all.Wait()
	if count != 8 || shared.Held() {
		t.Error(count, shared.Held())
	}
	taken(t, client, "go:locker", nil) // Released on the servers, too.
	if _, err := client.Locker("", nil); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestALockerOfAClosedClientDoesNotPretend(t *testing.T) {
	client := opened(t)
	locker, err := client.Locker("go:closed", nil)
	if err != nil {
		t.Fatal(err)
	}
	client.Close()
	defer func() {
		if recover() == nil {
			t.Error("locked by a closed client")
		}
	}()
	locker.Lock()
}

func TestANewServerVotesAtOnceWithoutTheRestartGuard(t *testing.T) {
	if os.Getenv("PLAIN_NODE") == "" {
		t.Skip("PLAIN_NODE is not set")
	}
	client, err := Open([]string{os.Getenv("PLAIN_NODE")}, &Options{NoRestartGuard: true})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if _, err := client.Lock(ctx, "go:new", nil); err != nil {
		t.Error(err)
	}
}

func TestADurationIsNotCutTo32Bits(t *testing.T) {
	client := opened(t)
	// The second time is 10 s if it is cut to 32 bits.
	for _, length := range []time.Duration{-time.Second, (1<<32 + 10000) * time.Millisecond, 1<<63 - 1} {
		if _, err := client.TryLock("a", &Options{TTL: length}); !errors.Is(err, ErrInvalid) {
			t.Error(length, err)
		}
		if _, err := Open([]string{"redis://a"}, &Options{MaxTTL: length}); !errors.Is(err, ErrInvalid) {
			t.Error(length, err)
		}
	}
}
