package redlock

// An adoption that does not succeed for the program leaves the keys to the process that still relies on them.

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

func TestAnAdoptionThatIsInterruptedLeavesTheKeys(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	open := func() *Client {
		return openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, TTL: time.Minute})
	}
	holder := open()
	for way, want := range map[string]error{"cancel": context.Canceled, "close": ErrClosed} {
		delay := time.Duration(0) // It settles around the time that an adoption takes.
		for i := 0; i < 100; i++ {
			name, heir := fmt.Sprint(way, i), open()
			options := &Options{Token: taken(t, holder, name, nil).Token()}
			works(t, heir)
			ctx, cancel := context.WithCancel(context.Background())
			time.AfterFunc(delay, map[string]func(){"cancel": cancel, "close": heir.Close}[way])
			_, err := heir.Adopt(ctx, name, options)
			heir.Close()
			cancel()
			switch keys := count(t, []*server{only}, name); {
			case err == nil && keys == 0:
				delay -= delay / 4
			case errors.Is(err, want) && keys == 1:
				delay += delay/4 + 10*time.Microsecond
			default:
				t.Fatal(name, "has", keys, "keys after Adopt returned", err)
			}
		}
	}
}

func TestAnAdoptionThatTheProgramHasNotReceivedIsLeftAtClose(t *testing.T) {
	t.Parallel()
	holder, heir := connected(t), connected(t)
	token := taken(t, holder, "unreceived", nil).Token()
	// As Adopt begins, in a goroutine that does not get to run again.
	lock, told := newLock(heir.engine, []string{"unreceived"}, &Options{Token: token}), make(chan *Error, 1)
	lock.first, lock.waits[opExtend] = opExtend, told
	heir.engine.do(func() { heir.engine.begin(lock) })
	if why := <-told; why != nil {
		t.Fatal(why)
	}
	heir.Close()
	if isFree(t, holder, "unreceived") {
		t.Error("it was released")
	}
}
