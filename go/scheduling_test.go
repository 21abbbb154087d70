//go:build !race

package redlock

// What scheduling.go assumes about Go's scheduler. The race detector makes scheduling random, so
// test/go/test_programs.py runs this without it.

import (
	"runtime"
	"sync/atomic"
	"testing"
	"time"
)

// Not beside other tests, because it leaves them no processor.
func TestTheEngineOvertakesBusyGoroutinesAndGetsANewTimeSlice(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var turns, running atomic.Int32
	var done atomic.Bool
	defer done.Store(true)
	for id := int32(1); id <= 10; id++ {
		go func(id int32) {
			for !done.Load() {
				if running.Swap(id) != id {
					turns.Add(1)
				}
			}
		}(id)
	}

	// An inherited time slice ends within 10 ms, and a new one within 20. The operating system can spoil any round, so
	// this only waits for a few good ones.
	const work = 15 * time.Millisecond
	e := &engine{scheduling: newScheduling()}
	good := 0
	until(t, "rounds without a wait behind the busy goroutines", func() bool {
		before, wake := turns.Load(), make(chan struct{}, 1)
		time.AfterFunc(longSleep, func() { nudge(wake) })
		<-wake
		e.renewTimeSlice()
		for start := time.Now(); time.Since(start) < work; {
		}
		if turns.Load()-before <= 2 { // The timer waits for a preemption.
			good++
		}
		return good == 5
	})
}
