package redlock

// On the servers in REDLOCK_NODES: see run_tests.sh.

import (
	"context"
	"errors"
	"fmt"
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

func TestALockIsTakenExtendedAndGivenBack(t *testing.T) {
	client := opened(t)
	lock := taken(t, client, "go:a", &Options{Fence: true})
	if !lock.Held() || lock.Validity() == 0 || lock.Fence() == 0 {
		t.Error("not held", lock.Held(), lock.Validity(), lock.Fence())
	}
	_, err := client.TryLock("go:a", nil)
	if !errors.Is(err, ErrHeld) || !strings.Contains(err.Error(), ": held") {
		t.Error(err)
	}
	first := lock.Fence()
	if err := lock.Extend(); err != nil {
		t.Error(err)
	}
	if err := lock.Unlock(); err != nil || lock.Held() {
		t.Error(err)
	}
	if again := taken(t, client, "go:a", &Options{Fence: true}); again.Fence() <= first {
		t.Error("fence", first, again.Fence())
	}
}

func TestAContextEndsAWait(t *testing.T) {
	client := opened(t)
	holder := taken(t, client, "go:b", &Options{Renew: true})
	for _, pause := range []time.Duration{0, time.Millisecond, 100 * time.Millisecond} {
		ctx, cancel := context.WithCancel(context.Background())
		go func() {
			time.Sleep(pause)
			cancel()
		}()
		if _, err := client.Lock(ctx, "go:b", nil); !errors.Is(err, context.Canceled) {
			t.Error(pause, err)
		}
		if _, err := client.Lock(ctx, "go:b", nil); !errors.Is(err, context.Canceled) {
			t.Error("a context that is over:", err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if _, err := client.Lock(ctx, "go:b", nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
	if !holder.Held() {
		t.Error("it disturbed the holder")
	}
	if err := holder.Unlock(); err != nil {
		t.Error(err)
	}
	taken(t, client, "go:b", nil) // No wait that gave up has acquired the lock.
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

func TestALockStaysHeldThoughNothingRefersToIt(t *testing.T) {
	client := opened(t)
	name := fmt.Sprint("go:dropped:", time.Now().UnixNano()) // Held until the process ends.
	func() {
		taken(t, client, name, &Options{Renew: true})
		other, err := Open(strings.Split(os.Getenv("REDLOCK_NODES"), ","), nil)
		if err != nil {
			t.Fatal(err)
		}
		taken(t, other, name+":client", &Options{Renew: true})
	}()
	collect()
	for _, dropped := range []string{name, name + ":client"} {
		if _, err := client.TryLock(dropped, nil); !errors.Is(err, ErrHeld) {
			t.Error(dropped, err)
		}
	}
}

func TestAClientThatNothingRefersToClosesItself(t *testing.T) {
	if _, err := os.ReadDir("/proc/self/fd"); err != nil {
		t.Skip(err)
	}
	files := func() int {
		open, _ := os.ReadDir("/proc/self/fd")
		return len(open)
	}
	opened(t)
	before := files()
	for i := 0; i < 10; i++ {
		client, err := Open(strings.Split(os.Getenv("REDLOCK_NODES"), ","), nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := taken(t, client, "go:closes", nil).Unlock(); err != nil {
			t.Error(err)
		}
	}
	for files() > before+10 { // Fewer than one for each client.
		collect()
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

func TestALostLeaseIsSeen(t *testing.T) {
	client := opened(t)
	lock := taken(t, client, "go:d", &Options{TTL: 500 * time.Millisecond})
	for lock.Held() {
		time.Sleep(lock.Validity())
	}
	if err := lock.Extend(); !errors.Is(err, ErrExpired) {
		t.Error(err)
	}
	if err := lock.Unlock(); !errors.Is(err, ErrExpired) {
		t.Error(err)
	}
	lock = taken(t, client, "go:d", &Options{TTL: 3 * time.Second, Renew: true})
	time.Sleep(4 * time.Second)
	if !lock.Held() {
		t.Error("not renewed")
	}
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

func TestTroubleNamesTheNodes(t *testing.T) {
	nobody, err := Open([]string{"redis://127.0.0.1:1", "redis://127.0.0.1:2"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	_, err = nobody.Lock(ctx, "go:e", nil)
	if !errors.Is(err, ErrNoQuorum) || !strings.Contains(err.Error(), "127.0.0.1:2: unreachable") {
		t.Error(err)
	}
	nobody.Close()
	if _, err := Open([]string{"http://127.0.0.1"}, nil); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestALockThatCannotBeMadeSaysWhy(t *testing.T) {
	client := opened(t)
	for name, want := range map[string]string{"": "resource: expected 1 to", "a:fence": "may not end in"} {
		if _, err := client.TryLock(name, nil); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Error(name, err)
		}
	}
	_, err := client.TryLock("a", &Options{TTL: 2 * time.Minute})
	if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "MaxTTL, 1m0s") {
		t.Error(err)
	}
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

func TestAClosedClientHoldsNothing(t *testing.T) {
	client := opened(t)
	ended := make(chan error)
	lock := taken(t, client, "go:f", nil)
	go func() {
		_, err := client.Lock(context.Background(), "go:f", nil)
		ended <- err
	}()
	time.Sleep(50 * time.Millisecond)
	client.Close()
	// Invalid: on a busy machine it may begin only now.
	if err := <-ended; !errors.Is(err, ErrClosed) && !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
	if err := lock.Unlock(); lock.Held() || !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	if _, err := client.TryLock("go:f", nil); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}
