package redlock

import (
	"regexp"
	"runtime"
	"strconv"
	"testing"
	"time"
)

var renewalsLine = regexp.MustCompile(`redlock_renewals_total\{outcome="ok"\} (\d+)`)

func renewalsOf(client *Client) int {
	n, _ := strconv.Atoi(renewalsLine.FindStringSubmatch(client.Metrics(""))[1])
	return n
}

// Allocations are counted for the whole process, so this test does not run beside others. The runtime allocates now and then by itself,
// but an allocation in the engine would spoil every period.
func TestARenewalAllocatesNothing(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a goroutine is started for each write")
	}
	client := openedFor(t, urlsOf([]*server{newServer(t)}), &Options{NoRestartGuard: true})
	var lock *Lock
	until(t, "three renewals without an allocation", func() bool {
		if lock == nil || !lock.Held() { // A busy machine may cost such a short lease.
			lock = taken(t, client, "renewed", &Options{TTL: 600 * time.Millisecond, Renew: true})
		}
		var before, after runtime.MemStats
		renewals := renewalsOf(client)
		runtime.ReadMemStats(&before)
		time.Sleep(time.Second)
		runtime.ReadMemStats(&after)
		renewals = renewalsOf(client) - renewals
		t.Log(after.Mallocs-before.Mallocs, "allocations in", renewals, "renewals")
		return after.Mallocs == before.Mallocs && renewals >= 3
	})
}

func TestTheMemoryOfTheCoreGrowsByDoubling(t *testing.T) {
	t.Parallel()
	e := openedFor(t, urlsOf([]*server{newServer(t)}), &Options{NoRestartGuard: true}).engine
	last := 0
	for i := 0; i < 1000; i++ {
		size := 0
		e.ask(func() { e.module.Xalloc(8192); size = cap(e.memory()) })
		if size != last && size < last*3/2 {
			t.Fatalf("it grew from %d to %d bytes", last, size)
		}
		last = size
	}
}

type logLines chan string

func (lines logLines) Write(line []byte) (int, error) {
	lines <- string(line)
	return len(line), nil
}

func TestTheNextTurnNeedsNoTimer(t *testing.T) {
	t.Parallel()
	client := openedFor(t, urlsOf([]*server{newServer(t)}), &Options{NoRestartGuard: true})
	works(t, client)
	e := client.engine
	e.ask(func() {
		e.stopTimers()
		e.timer, e.backup = time.AfterFunc(time.Hour, func() {}), time.AfterFunc(time.Hour, func() {})
	})
	defer e.ask(e.startTimers)
	ctx := within(t, 30*time.Second)
	// The library rounds its timer up to a millisecond, and a peek that begins within that time waits for it. One wakeup a second is
	// enough for these rare peeks, but not for all.
	go func() {
		for ctx.Err() == nil {
			time.Sleep(time.Second)
			e.call()
		}
	}()
	for i := 0; i < 2000; i++ {
		if holder, err := client.Peek(ctx, "free"); holder != nil || err != nil {
			t.Fatal(i, holder, err)
		}
	}
}

// Otherwise each peek would get its own write to every server. See gather.
func TestTheEngineCountsAGoroutineThatWaitsForAPeek(t *testing.T) {
	t.Parallel()
	frozen := newServer(t)
	client := openedFor(t, urlsOf([]*server{frozen}), &Options{NoRestartGuard: true})
	works(t, client)
	e, ctx, result := client.engine, within(t, 30*time.Second), make(chan error, 1)
	frozen.freeze(t)
	defer frozen.thaw(t)
	go func() {
		_, err := client.Peek(ctx, "free")
		result <- err
	}()
	until(t, "a sleeper", func() (found bool) {
		e.ask(func() {
			for _, q := range e.asked {
				found = q.sleeper.state.Load() == asleep
			}
		})
		return found
	})
	frozen.thaw(t)
	if err := <-result; err != nil || e.waking.Load() != 0 {
		t.Fatal(err, e.waking.Load())
	}
}
