package redlock

// How waits for a lock end, and what the program is told meanwhile.

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"
)

// nothingLeft waits until no server has a key of the lock. What is released may go away later.
// The TTL of the lock must be longer than that wait.
func nothingLeft(t *testing.T, name string) {
	t.Helper()
	for _, each := range cluster(t) {
		until(t, "the end of all keys of "+name, func() bool { return each.ask(t, "KEYS", name+"*") == "" })
	}
}

// awaitWaits returns when so many goroutines wait for locks of the client.
func awaitWaits(t *testing.T, client *Client, many string) {
	t.Helper()
	until(t, many+" waits", func() bool { return strings.Contains(client.Metrics(""), "redlock_locks_waiting "+many+"\n") })
}

// hasTTL returns whether a server's answer in the error includes a remaining time.
func hasTTL(why error) bool {
	var answers *Error
	if errors.As(why, &answers) {
		for _, answer := range answers.Answers {
			if answer.Remaining > 0 {
				return true
			}
		}
	}
	return false
}

func TestOnWaitingGetsTheAnswersInTheGoroutineThatWaits(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	taken(t, one, "why", &Options{Renew: true})
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	reasons := []error{} // No mutex: the function is called by Lock.
	_, err := two.Lock(ctx, "why", &Options{OnWaiting: func(why error) {
		if errors.Is(why, ErrHeld) && !hasTTL(why) {
			return // Until the client has subscribed, it may send SET, whose reply has no TTL.
		}
		if reasons = append(reasons, why); len(reasons) == 2 {
			cancel()
		}
	}})
	if !errors.Is(err, context.Canceled) || !strings.HasPrefix(err.Error(), `lock "why": context canceled; `) || len(reasons) != 2 {
		t.Error(err, reasons)
	}
	for _, why := range reasons {
		var answers *Error
		if !errors.Is(why, ErrHeld) || !errors.As(why, &answers) || !strings.HasPrefix(why.Error(), `lock "why": held`) {
			t.Fatal(why)
		}
		held := 0
		for _, answer := range answers.Answers {
			if answer.Vote == "held" && answer.Remaining > 0 && answer.Remaining <= 10*time.Second {
				held++
			}
		}
		// A client polls until it has subscribed, and stops asking when the first server refuses.
		if held == 0 || len(answers.Answers) != len(cluster(t)) {
			t.Errorf("%+v", answers.Answers)
		}
	}
}

func TestAPanicInOnWaitingEndsTheWait(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	lock := taken(t, one, "panic", &Options{TTL: time.Minute})
	func() {
		defer func() {
			if why := recover(); why != "its own" {
				t.Error(why)
			}
		}()
		_, err := two.Lock(context.Background(), "panic", &Options{TTL: time.Minute, OnWaiting: func(error) { panic("its own") }})
		t.Error("it came back", err)
	}()
	awaitWaits(t, two, "0")
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	nothingLeft(t, "panic")
	works(t, two)
}

// outlasts returns an OnWaiting that takes longer than the lease, once.
func outlasts(t *testing.T, client *Client, other *Lock) func(error) {
	return func(error) {
		if other.Held() {
			_ = other.Unlock()
			until(t, "the end of the lease", func() bool {
				text := client.Metrics("")
				return strings.Contains(text, "redlock_locks_waiting 0\n") && strings.Contains(text, "redlock_locks_held 0\n")
			})
		}
	}
}

func TestALockThatHasEndedBeforeTheProgramGetsItIsNone(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	waiting := outlasts(t, two, taken(t, one, "outlast", &Options{Renew: true}))
	if lock, err := two.Lock(context.Background(), "outlast", &Options{TTL: time.Second, OnWaiting: waiting}); !errors.Is(err, ErrExpired) {
		t.Error(lock, err)
	}
}

func TestALockerWaitsAgainForALockThatHasEnded(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	waiting := outlasts(t, two, taken(t, one, "again", &Options{Renew: true}))
	locker, err := two.Locker("again", &Options{TTL: time.Second, MaxHold: time.Second, OnWaiting: waiting})
	if err != nil {
		t.Fatal(err)
	}
	locker.Lock() // It does not panic.
	defer locker.Unlock()
}

func TestALockerCanBeLockedAfterAPanic(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	lock := taken(t, one, "locker:panic", &Options{Renew: true})
	locker, err := two.Locker("locker:panic", &Options{OnWaiting: func(error) { panic("its own") }})
	if err != nil {
		t.Fatal(err)
	}
	func() {
		defer func() { _ = recover() }()
		locker.Lock()
	}()
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	locker.Lock()
	defer locker.Unlock()
}

func TestAWaitThatWasInVainSaysWhatTheServersAnswered(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	taken(t, one, "vain", &Options{Renew: true})
	_, err := two.Lock(within(t, 500*time.Millisecond), "vain", nil)
	var why *Error
	if !errors.Is(err, context.DeadlineExceeded) || !errors.As(err, &why) || !strings.Contains(err.Error(), "held") {
		t.Fatal(err)
	}
	if len(why.Answers) != len(cluster(t)) || why.Answers[0].Server != cluster(t)[0].address() {
		t.Errorf("%+v", why.Answers)
	}
}

func TestALimitMayBeTheLongestDuration(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	lock := taken(t, one, "far", nil)
	acquired := make(chan error)
	go func() {
		_, err := two.Lock(within(t, 1<<63-1), "far", nil)
		acquired <- err
	}()
	awaitWaits(t, two, "1")
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	if err := <-acquired; err != nil {
		t.Error(err)
	}
}

func TestALockerWaitsAndIsUnlockedOnce(t *testing.T) {
	t.Parallel()
	one, two := connected(t), connected(t)
	lock := taken(t, one, "locker", nil)
	told := make(chan struct{}, 100)
	locker, err := two.Locker("locker", &Options{TTL: 3 * time.Second, OnWaiting: func(error) { told <- struct{}{} }})
	if err != nil {
		t.Fatal(err)
	}
	locked := make(chan struct{})
	go func() { locker.Lock(); close(locked) }()
	<-told
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	<-locked
	if !locker.Held() || isFree(t, one, "locker") {
		t.Error("not held")
	}
	askAll(t, cluster(t), "DEL", "locker") // To unlock what was lost is no error of the program.
	locker.Unlock()
	if locker.Held() {
		t.Error("held")
	}
	if _, err := two.Locker("locker", &Options{TTL: time.Hour}); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestADeadlineEndsAWaitForServersThatHang(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	client := openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, TTL: time.Minute, NodeTimeout: 20 * time.Second})
	works(t, client)
	only.freeze(t)
	begin := time.Now()
	_, err := client.Lock(within(t, 50*time.Millisecond), "hangs", nil)
	if !errors.Is(err, context.DeadlineExceeded) || time.Since(begin) > 10*time.Second {
		t.Error(time.Since(begin), err)
	}
	only.thaw(t)
	works(t, client)
}

// timeIsUp is a context with a limit, which comes when the test cancels it.
type timeIsUp struct{ context.Context }

func (timeIsUp) Deadline() (time.Time, bool) { return time.Now().Add(time.Hour), true }
func (ctx timeIsUp) Err() error {
	if ctx.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

func TestALimitThatComesWithTheLockLeavesItAlone(t *testing.T) {
	t.Parallel()
	client := connected(t)
	first := taken(t, client, "with", &Options{TTL: time.Minute}) // Enough is left for the next one.
	ctx, cancel := context.WithCancel(context.Background())
	results := make(chan error)
	go func() {
		lock, err := client.Lock(timeIsUp{ctx}, "with", nil)
		if err == nil {
			err = lock.Extend()
		}
		results <- err
	}()
	awaitWaits(t, client, "1")
	client.engine.do(func() {
		first.finish(nil)
		client.engine.start(first.lockState, opRelease) // The next one has it now, and does not know yet.
		cancel()
		time.Sleep(50 * time.Millisecond)
	})
	if err := <-results; err != nil {
		t.Error(err)
	}
}

func TestALimitThatComesDuringAnAttemptHasTheReasonOfTheLastOne(t *testing.T) {
	t.Parallel()
	only := newServer(t, "requirepass right")
	client := openedFor(t, []string{strings.Replace(only.url(), "//", "//:wrong@", 1)}, &Options{NoRestartGuard: true, ConnectTimeout: 20 * time.Second})
	var once sync.Once
	_, err := client.Lock(within(t, 3*time.Second), "reason", &Options{OnWaiting: func(error) { once.Do(func() { only.freeze(t) }) }})
	if !errors.Is(err, ErrNoQuorum) {
		t.Error(err)
	}
}
