package redlock

import "time"

// task is something that a goroutine wants the engine to do. The operations of a lock are not functions, so that the engine can tell
// them apart, and because a closure allocates.
type task struct {
	run       func()
	lock      *lockState // If run is nil.
	operation int32      // opBegin, opExtend, opRelease or opKeep.
}

// opBegin creates the lock in the library, and starts its first operation.
const opBegin int32 = -1

// With at least this many releases, a second write to each server costs less than delaying the acquires in the same
// batch.
const manyReleases = 8

// do runs a function in the engine's goroutine without waiting for it, unless the engine has stopped.
func (e *engine) do(run func()) { e.submit(task{run: run}) }

// submit queues a task. An operation of a lock gets its result even if the engine stops, so the goroutines that wait for one need not
// watch engine.ended, for which they would all compete.
func (e *engine) submit(next task) {
	e.guard.Lock()
	closed := e.closed
	if closed == nil {
		e.tasks = append(e.tasks, next)
	}
	e.guard.Unlock()
	if closed == nil {
		e.call()
	} else if next.lock != nil {
		next.lock.abort(closed)
	}
}

// ask is like do, but waits until the function has run. It returns false if the engine has stopped.
func (e *engine) ask(question func()) bool {
	done := e.newChannel()
	e.do(func() { question(); close(done) })
	select {
	case <-done:
		return true
	case <-e.ended:
		return false
	}
}

// ---- The engine's goroutine ----

// runTasks runs the tasks in order, except that a new lock may overtake releases. A server replies only when it has
// executed all that it has read, and a release, which is a script, takes longer than an acquire. A large batch of
// releases is therefore left for the next turn, which follows immediately.
func (e *engine) runTasks() {
	e.startReleases()
	e.guard.Lock()
	e.tasks, e.doing = e.doing[:0], e.tasks
	e.guard.Unlock()
	var begun time.Duration // When the first new lock of this batch was started.
	for i, next := range e.doing {
		e.reserve()
		switch {
		case next.run != nil:
			e.startReleases()
			next.run()
		case next.operation == opBegin:
			if begun == 0 {
				begun = now()
			}
			e.begin(next.lock, begun)
		case next.operation == opRelease:
			e.releases = append(e.releases, next.lock)
		default:
			e.startReleases()
			e.start(next.lock, next.operation)
		}
		e.doing[i] = task{} // Not earlier: failTasks needs it after a panic.
	}
	if begun == 0 || len(e.releases) < manyReleases {
		e.startReleases()
	}
}

func (e *engine) startReleases() {
	for i, lock := range e.releases {
		e.reserve()
		e.start(lock, opRelease)
		e.releases[i] = nil
	}
	e.releases = e.releases[:0]
}

// failTasks answers the operations that the engine will never start. The engine is closed, so nothing is added to e.tasks any more.
func (e *engine) failTasks(why *Error) {
	for _, left := range append(e.doing, e.tasks...) {
		if left.lock != nil {
			left.lock.abort(why)
		}
	}
	for _, lock := range e.releases {
		if lock != nil {
			lock.abort(why)
		}
	}
}
