package redlock

import (
	"sync"
	"sync/atomic"
	"time"
)

// clock tracks how long the machine has been suspended, because Go's monotonic clock stops during that time but leases
// do not. Asking the operating system is slow, so it is done only when the wall clock has jumped relative to the
// monotonic clock, which means that the machine was suspended or the wall clock was set.
type clock struct {
	guard sync.Mutex   // Only writers lock it, so that the engine never waits for a reader that was preempted.
	ahead atomic.Int64 // The wall clock's offset from the monotonic clock at the last adjustment.
	slept atomic.Int64
}

const (
	aheadMax = time.Millisecond
	origin   = time.Hour // Added to all times, so that 0 can mean "not set".
)

var (
	started = time.Now()
	process clock
	// Tests replace this to simulate a suspension.
	suspension = suspended
)

// now returns a monotonic time that includes suspensions.
func now() time.Duration {
	at := time.Now()
	awake := at.Sub(started)
	ahead := time.Duration(at.UnixNano()) - awake
	if moved := ahead - time.Duration(process.ahead.Load()); moved > aheadMax || moved < -aheadMax {
		process.adjust(ahead)
	}
	return origin + awake + time.Duration(process.slept.Load())
}

// adjust stores slept before ahead, so that a goroutine that sees the new ahead also sees the new slept.
func (c *clock) adjust(ahead time.Duration) {
	c.guard.Lock()
	defer c.guard.Unlock()
	if slept := int64(suspension()); slept > c.slept.Load() {
		c.slept.Store(slept)
	}
	c.ahead.Store(int64(ahead))
}
