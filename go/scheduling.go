package redlock

import (
	"runtime"
	"time"
)

// scheduling is how the engine shares the processors with the goroutines of the program.
type scheduling struct {
	alarm         time.Duration // When the timer wakes the engine.
	timer, backup *time.Timer

	expected int           // Results that no new request has followed yet.
	crowded  time.Duration // Do not yield before this moment.
	resume   chan struct{} // The engine waits here while it lets another goroutine run.

	resumeNow, resumeLater func() // Created once, because a closure allocates.
}

// A yield that takes longer than yieldMax suggests that all processors are busy. The engine then does without yields for a multiple of
// that time, so that a single hiccup costs little.
const (
	yieldMax      = 20 * time.Millisecond
	crowdedFactor = 20
	crowdedMax    = 5 * time.Second
)

// After a shorter sleep, the timer has hardly waited for a preemption, and a new time slice is not worth two thread switches.
const longSleep = 2 * time.Millisecond

func newScheduling() scheduling {
	resume := make(chan struct{}, 1)
	return scheduling{
		resume:      resume,
		resumeNow:   func() { nudge(resume) },
		resumeLater: func() { runtime.Gosched(); nudge(resume) },
	}
}

// Of the timers that fire together, only the last one gets to run at once; the others queue behind the busy goroutines. So a backup
// follows each alarm, late enough for another preemption to lie between the two.
const backupDelay = 30 * time.Millisecond

func (e *engine) startTimers() {
	ring := func() { nudge(e.resume); e.call() }
	e.timer, e.backup = time.AfterFunc(sleepMax, ring), time.AfterFunc(sleepMax, ring)
}

func (e *engine) setAlarm(at, due time.Duration) {
	e.alarm = due
	e.timer.Reset(due - at)
	e.backup.Reset(due - at + backupDelay)
}

func (e *engine) stopTimers() {
	e.timer.Stop()
	e.backup.Stop()
}

// renewTimeSlice is called when the timer has woken the engine. If all processors are busy, timers fire only when a goroutine is preempted,
// and the engine inherits that goroutine's time slice, which is used up. It could be preempted at any moment, and then queue behind all
// busy goroutines. A goroutine that is woken while it is locked to its thread gets a new slice, and still skips the queue. Staying locked
// would cost two thread switches in every turn.
func (e *engine) renewTimeSlice() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	e.forgetResume()
	go e.resumeNow()
	<-e.resume
}

// forgetResume drops a signal that is left over from the timer, or from a yield that the timer has ended.
func (e *engine) forgetResume() {
	select {
	case <-e.resume:
	default:
	}
}

// gather makes the requests of many goroutines leave in one write to each server. A goroutine that has just got a result often sends its
// next request at once, so the engine yields while some of these requests are missing, and each yield brings more of them.
func (e *engine) gather() {
	before, have := 0, e.queued()
	for have > 0 && have < e.expected {
		if have == before || !e.yield() {
			e.expected /= 2 // The others may only be late.
			return
		}
		before, have = have, e.queued()
	}
}

func (e *engine) queued() int {
	e.guard.Lock()
	defer e.guard.Unlock()
	return len(e.tasks)
}

// yield lets the runnable goroutines run, or returns false. Beside busy goroutines, runtime.Gosched can take longer than a lease lasts.
// So another goroutine calls it, and the engine waits for that goroutine or for its own timer, whichever comes first.
func (e *engine) yield() bool {
	e.forgetResume()
	start := now()
	if start < e.crowded || len(e.leases) > 0 && start >= e.alarm { // The timer has fired already.
		return false
	}
	go e.resumeLater()
	<-e.resume
	switch took := now() - start; {
	case took > crowdedMax/crowdedFactor:
		e.crowded = start + took + crowdedMax
	case took > yieldMax:
		e.crowded = start + took + crowdedFactor*took
	}
	return true
}
