package redlock

import (
	"sync"
	"sync/atomic"
	"time"
)

// The clock of Go stands still while the machine is suspended, and leases do not. Then the wall clock runs ahead of it, as
// that one also does if it is set: only then is the system asked, since that takes longer.
type clock struct {
	guard sync.Mutex   // For changes only: the engine must not wait for a goroutine that was preempted while it read the clock.
	ahead atomic.Int64 // Of the wall clock, when last looked at.
	slept atomic.Int64
}

const (
	aheadMax = time.Millisecond
	origin   = time.Hour // So that no moment is 0.
)

var (
	started = time.Now()
	process clock
	// Tests have machines that sleep.
	suspension = suspended
)

// now goes on while the machine is suspended, and cannot be set.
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
