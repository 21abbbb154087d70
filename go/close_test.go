package redlock

// The end of a client, and what is left of it.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestManyGoroutinesMayCloseAClientAtOnce(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	held := taken(t, one, "close:held", &Options{Renew: true})
	var all sync.WaitGroup
	for i := 0; i < 20; i++ { // Each of them returns when all is over.
		all.Add(1)
		go func() {
			defer all.Done()
			one.Close()
			if held.Held() {
				t.Error("held after Close")
			}
		}()
	}
	all.Wait()
	if !isFree(t, two, "close:held") {
		t.Error("not released")
	}
}

func TestLockersLocksAndContextsEndWithTheirClient(t *testing.T) {
	t.Parallel()
	client := connected(t)
	lock := taken(t, client, "closed", nil)
	locker, err := client.Locker("closed:locker", nil)
	if err != nil {
		t.Fatal(err)
	}
	client.Close()
	for name, act := range map[string]func() error{
		"Locker": func() error { _, err := client.Locker("closed", nil); return err },
		"Unlock": lock.Unlock,
		"Leave":  lock.Leave,
	} {
		if err := act(); !errors.Is(err, ErrClosed) || !strings.HasPrefix(err.Error(), `lock "closed": the client is closed`) {
			t.Error(name, err)
		}
	}
	if lock.Permit() != -1 || locker.Held() {
		t.Error("held")
	}
	if lock.Context(context.Background()).Err() == nil {
		t.Error("a context goes on")
	}
}

func TestFunctionsOfTheProgramCanCloseTheClient(t *testing.T) {
	t.Parallel()
	other := connected(t)
	taken(t, other, "inside", nil)
	for name, options := range map[string]func(end func()) (client, lock *Options){
		"OnWaiting": func(end func()) (*Options, *Options) { return nil, &Options{OnWaiting: func(error) { end() }} },
		"Trace":     func(end func()) (*Options, *Options) { return &Options{Trace: func(string) { end() }}, nil },
		"Credentials": func(end func()) (*Options, *Options) {
			return &Options{Credentials: func(context.Context, string) (string, string, error) { end(); return "", "", nil }}, nil
		},
	} {
		opened := make(chan *Client, 1)
		closed := make(chan struct{})
		var once sync.Once
		ofClient, ofLock := options(func() {
			once.Do(func() { (<-opened).Close(); close(closed) })
		})
		client := openedFor(t, urlsOfCluster(t), ofClient)
		opened <- client
		if _, err := client.Lock(context.Background(), "inside", ofLock); !errors.Is(err, ErrClosed) {
			t.Error(name, err)
		}
		<-closed
	}
	err := other.Do(context.Background(), "inside:work", nil, func(ctx context.Context, lock *Lock) error {
		other.Close()
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, ErrClosed) {
		t.Error("Do", err)
	}
}

// peek has the only reference to its client.
func peek(t *testing.T, url string) error {
	client, err := Open([]string{url}, &Options{NoRestartGuard: true, NodeTimeout: 20 * time.Second, ConnectTimeout: 20 * time.Second})
	if err != nil {
		t.Error(err)
		return nil
	}
	_, err = client.Peek(context.Background(), "unused")
	return err
}

func TestAClientDoesNotCloseItselfWhileItIsAsked(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	if err := peek(t, only.url()); err != nil {
		t.Fatal(err)
	}
	only.freeze(t)
	ended := make(chan error)
	go func() { ended <- peek(t, only.url()) }()
	collect()
	only.thaw(t)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestAFaultInTheLibraryEndsThatClientAlone(t *testing.T) {
	t.Parallel()
	faulty, other := connected(t), connected(t)
	lock := taken(t, faulty, "fault", nil)
	taken(t, other, "fault:other", nil)
	ended := make(chan error)
	go func() {
		_, err := faulty.Lock(context.Background(), "fault:other", nil)
		ended <- err
	}()
	until(t, "the wait", func() bool { return strings.Contains(faulty.Metrics(""), "redlock_locks_waiting 1") })
	faulty.engine.do(func() { panic("on purpose") })
	if err := <-ended; !errors.Is(err, ErrClosed) || !strings.Contains(err.Error(), "fault in the library") ||
		!strings.Contains(err.Error(), "on purpose") {
		t.Error(err)
	}
	if lock.Held() || !errors.Is(lock.Unlock(), ErrClosed) {
		t.Error("held")
	}
	if _, err := faulty.TryLock("fault", nil); !errors.Is(err, ErrClosed) || !strings.Contains(err.Error(), "on purpose") {
		t.Error("later errors do not say why:", err)
	}
	faulty.Close()
	works(t, other)
}

// ---- Serial: they count what the process has ----

func filesOf(t *testing.T) int {
	t.Helper()
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip(err)
	}
	return len(open)
}

func TestClosedClientsLeaveNothingBehind(t *testing.T) {
	urls := urlsOfCluster(t)
	works(t, connected(t))
	goroutines, files := runtime.NumGoroutine(), filesOf(t)
	var all sync.WaitGroup
	for i := 0; i < 50; i++ {
		all.Add(1)
		go func(name string) {
			defer all.Done()
			client, err := Open(urls, nil)
			if err != nil {
				t.Error(err)
				return
			}
			defer client.Close()
			for turn := 0; turn < 3; turn++ {
				if err := client.Do(context.Background(), name, nil, func(ctx context.Context, lock *Lock) error {
					lock.Context(ctx)
					lock.Context(context.Background())
					return ctx.Err()
				}); err != nil {
					t.Error(err)
				}
			}
		}(fmt.Sprint("many:", i%10))
	}
	all.Wait()
	until(t, "the end of all goroutines", func() bool { return runtime.NumGoroutine() <= goroutines })
	until(t, "the end of all connections", func() bool { return filesOf(t) <= files })
}

func TestAWaitCostsOneGoroutineAndLeavesNone(t *testing.T) {
	client, other := connected(t), connected(t)
	works(t, client)
	taken(t, other, "crowd", &Options{Renew: true})
	before := runtime.NumGoroutine()
	ctx, cancel := context.WithCancel(context.Background())
	const crowd = 1000
	ends := make(chan error, crowd)
	for i := 0; i < crowd; i++ {
		go func() {
			_, err := client.Lock(ctx, "crowd", nil)
			ends <- err
		}()
	}
	until(t, "the crowd", func() bool { return strings.Contains(client.Metrics(""), fmt.Sprint("redlock_locks_waiting ", crowd)) })
	if during := runtime.NumGoroutine(); during > before+crowd+20 {
		t.Error(during, "goroutines for", crowd, "waits")
	}
	cancel()
	for i := 0; i < crowd; i++ {
		if err := <-ends; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
	until(t, "the end of all goroutines", func() bool { return runtime.NumGoroutine() <= before+20 })
	if !strings.Contains(client.Metrics(""), "redlock_locks 0") {
		t.Error("locks are left in the client")
	}
}

// allAnswered tells whether every server has answered all commands of the client.
func allAnswered(t *testing.T, client *Client) bool {
	t.Helper()
	counts := regexp.MustCompile(`(?m)^redlock_node_in_flight\S* (\d+)$`).FindAllStringSubmatch(client.Metrics(""), -1)
	if len(counts) == 0 {
		t.Fatal("the metrics lack redlock_node_in_flight")
	}
	for _, count := range counts {
		if count[1] != "0" {
			return false
		}
	}
	return true
}

func TestLocksThatAreOverNeedNoMemory(t *testing.T) {
	client := connected(t)
	cycles := func(many int) int {
		for round := 0; round < many/50; round++ {
			var all sync.WaitGroup
			for worker := 0; worker < 50; worker++ {
				all.Add(1)
				go func(name string, renew bool) {
					defer all.Done()
					lock, err := client.Lock(context.Background(), name, &Options{Renew: renew})
					if err != nil {
						t.Error(err)
						return
					}
					_, _ = client.TryLock(name, nil)
					_, _ = client.Peek(context.Background(), name)
					if err := lock.Unlock(); err != nil {
						t.Error(err)
					}
				}(fmt.Sprint("memory:", worker, ":", round), round%2 == 0)
			}
			all.Wait()
			// Locks go on with a quorum, while the commands for a server that lags pile up. The memory never shrinks, so
			// it would show the longest such lag instead of a leak.
			until(t, "all answers", func() bool { return allAnswered(t, client) })
		}
		size := 0
		client.engine.ask(func() {
			if size = len(client.engine.memory()); len(client.engine.leases)+len(client.engine.asked) > 0 {
				t.Error(len(client.engine.leases), "leases and", len(client.engine.asked), "questions are left")
			}
		})
		return size
	}
	early := cycles(2000)
	if late := cycles(8000); late > early+early/4 {
		t.Error("from", early, "to", late, "bytes")
	}
}
