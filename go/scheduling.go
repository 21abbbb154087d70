package redlock

import (
	"runtime"
	"sync/atomic"
	"time"
)

// scheduling is the state with which the engine shares the processors with the program's goroutines.
type scheduling struct {
	alarm         time.Duration // When the timer wakes the engine.
	timer, backup *time.Timer

	crowded   time.Duration // Do not yield before this moment.
	resume    chan struct{} // The engine waits here while it lets other goroutines run.
	resumeNow func()        // Created once, because a closure allocates.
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
	return scheduling{resume: resume, resumeNow: func() { nudge(resume) }}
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

// forgetResume drops a signal that is left over from the timer, or from a goroutine for which the engine has not waited.
func (e *engine) forgetResume() {
	select {
	case <-e.resume:
	default:
	}
}

// gather batches the requests of many goroutines into one write to each server. A goroutine that has just received a
// result often sends its next request at once, so the engine yields until all of them have run. With busy goroutines,
// that can take longer than a lease lasts, so the timer also interrupts the wait.
func (e *engine) gather() {
	e.forgetResume()
	if e.waking.Load() <= 0 || !e.hasTasks() {
		return
	}
	start := now()
	if start < e.crowded || len(e.leases) > 0 && start >= e.alarm { // The timer has fired already.
		return
	}
	<-e.resume
	switch took := now() - start; {
	case took > crowdedMax/crowdedFactor:
		e.crowded = start + took + crowdedMax
	case took > yieldMax:
		e.crowded = start + took + crowdedFactor*took
	}
}

func (e *engine) hasTasks() bool {
	e.guard.Lock()
	defer e.guard.Unlock()
	return len(e.tasks) > 0
}

// sleeper updates engine.waking for one lock or question. A goroutine is counted only while it is blocked on the channel for its result, so the engine
// never waits for one that runs a callback or polls in a bubble.
type sleeper struct{ state atomic.Int32 }

const (
	awake int32 = iota
	asleep
	waking
)

// fallAsleep is called just before the goroutine blocks.
func (s *sleeper) fallAsleep() { s.state.CompareAndSwap(awake, asleep) }

// wake is called just before the engine sends a result.
func (s *sleeper) wake(e *engine) {
	if s.state.CompareAndSwap(asleep, waking) {
		e.waking.Add(1)
	}
}

// rise is called as soon as the goroutine runs again, for whatever reason.
func (s *sleeper) rise(e *engine) {
	if s.state.Swap(awake) == waking && e.waking.Add(-1) == 0 {
		nudge(e.resume)
	}
}
