package redlock

// What only Go has of a lock: slices, contexts and goroutines. The rest is in test/conformance.

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestLockAllCopiesItsNames(t *testing.T) {
	t.Parallel()
	names := []string{"several:1", "several:2"}
	lock, err := connected(t).LockAll(within(t, time.Minute), names, nil)
	if err != nil {
		t.Fatal(err)
	}
	names[0] = "of the next lock"
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
	if err := lock.Extend(); err == nil || !strings.HasPrefix(err.Error(), `lock "several:1, several:2": `) {
		t.Error(err)
	}
}

func TestPeekEndsWithItsContext(t *testing.T) {
	t.Parallel()
	over, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := connected(t).Peek(over, "peek"); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestAClosedClientHasNoMetrics(t *testing.T) {
	t.Parallel()
	client := connected(t)
	client.Close()
	if text := client.Metrics(""); text != "" {
		t.Error(text)
	}
}

func TestGoroutinesReadALockWhileItIsExtended(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "read and extended", &Options{Permits: 2, TTL: time.Minute})
	extended := make(chan error)
	go func() { extended <- lock.Extend() }()
	if lock.Permit() < 0 || lock.Validity() == 0 || lock.Token() == "" {
		t.Error("not held")
	}
	if err := <-extended; err != nil {
		t.Error(err)
	}
}

func TestALockIsBusyOnlyWithTheSame(t *testing.T) {
	t.Parallel()
	lock := taken(t, connected(t), "busy", nil)
	ends := make(chan error, 20)
	for i := 0; i < cap(ends); i++ {
		act := lock.Extend
		if i == cap(ends)/2 {
			act = lock.Unlock
		}
		go func() { ends <- act() }()
	}
	released := 0
	for i := 0; i < cap(ends); i++ {
		switch err := <-ends; {
		case err == nil:
			released++
		case !errors.Is(err, ErrBusy) && !errors.Is(err, ErrExpired):
			t.Errorf("%#v", err)
		}
	}
	if released == 0 || lock.Held() {
		t.Error(released, lock.Held())
	}
}

func TestALeaseDoesNotSeemToLastLongerAfterAPause(t *testing.T) {
	t.Parallel()
	client := connected(t)
	lock := taken(t, client, "pause", &Options{TTL: 10 * time.Second}) // Not renewed, so Validity does not ask the engine.
	lock.guard.Lock()
	client.engine.do(func() { client.engine.refresh(lock.lockState) })
	time.Sleep(200 * time.Millisecond) // It pauses in the middle of that.
	lock.guard.Unlock()
	client.engine.ask(func() {
		left := time.Duration(client.engine.module.Xvalidity(lock.lease)) * time.Millisecond
		if seems := lock.Validity(); seems > left+10*time.Millisecond {
			t.Error(seems, "in place of", left)
		}
	})
}

func TestALeaseCannotBeExtendedOnceHeldIsFalse(t *testing.T) {
	t.Parallel()
	client := connected(t)
	for round := 0; round < 5; round++ {
		lock := taken(t, client, "last moment", &Options{TTL: 100 * time.Millisecond})
		client.engine.ask(func() { // The engine is too busy to run its timer.
			for lock.Held() {
			}
			if lock.lease != 0 && client.engine.module.Xstart(lock.lease, opExtend) == 0 {
				t.Error("the library accepts an extension")
			}
		})
	}
}

func TestAnAdoptionThatTheProgramHasNotReceivedIsLeftAtClose(t *testing.T) {
	t.Parallel()
	holder, heir := connected(t), connected(t)
	token := taken(t, holder, "unreceived", nil).Token()
	// As Adopt begins, in a goroutine that does not get to run again.
	lock, told := newLock(heir.engine, []string{"unreceived"}, &Options{Token: token}), make(chan *Error, 1)
	lock.first, lock.waits[opExtend] = opExtend, told
	heir.engine.do(func() { heir.engine.begin(lock, now()) })
	if why := <-told; why != nil {
		t.Fatal(why)
	}
	heir.Close()
	if isFree(t, holder, "unreceived") {
		t.Error("it was released")
	}
}
