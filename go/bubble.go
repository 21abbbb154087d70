package redlock

import "time"

// A client that was opened outside a bubble of testing/synctest may be used inside one. Three rules follow from that:
//
//   - The engine must not touch a channel or a context of the bubble, so it creates the channels on which it replies.
//   - The bubble has a fake clock, so only the engine can tell how much of a lease is left.
//   - That clock stands still while a goroutine of the bubble waits for the engine, so long waits poll instead.

// inBubble reports whether the calling goroutine is in a bubble, where the time has no monotonic reading.
func inBubble() bool {
	at := time.Now()
	return at == at.Round(0)
}

// bubbles is the engine's state for serving callers in bubbles.
type bubbles struct {
	native   bool             // The engine runs in a bubble itself.
	channels chan chan *Error // Created by the engine, for such callers.
}

func newBubbles() bubbles { return bubbles{inBubble(), make(chan chan *Error)} }

// foreign reports whether the caller is in a bubble and the engine is not.
func (e *engine) foreign() bool { return !e.bubbles.native && inBubble() }

// newChannel returns a channel that buffers one reply, and that both the engine and the caller may use.
func (e *engine) newChannel() chan *Error { return e.channelFor(e.foreign()) }

// channelFor is newChannel for a caller that knows whether it is foreign. Finding that out reads the clock.
func (e *engine) channelFor(foreign bool) chan *Error {
	if foreign {
		return e.fetchChannel()
	}
	return make(chan *Error, 1)
}

func (e *engine) fetchChannel() chan *Error {
	e.do(func() {
		go func() {
			select {
			case e.bubbles.channels <- make(chan *Error, 1):
			case <-e.ended:
			}
		}()
	})
	select {
	case channel := <-e.bubbles.channels:
		return channel
	case <-e.ended:
		return make(chan *Error, 1) // The engine will never see it.
	}
}

// nap blocks a foreign caller for a real duration. It returns false if the engine has stopped.
func (e *engine) nap(length time.Duration) bool {
	over := e.fetchChannel()
	e.do(func() { time.AfterFunc(length, func() { close(over) }) })
	select {
	case <-over:
		return true
	case <-e.ended:
		return false
	}
}

// poller waits for the engine in a bubble. A prompt reply takes no fake time. After that, the fake clock advances in growing steps,
// because the holder of the lock may be asleep in the same bubble.
type poller struct {
	naps int
	step time.Duration
}

const (
	shortNap, shortNaps = time.Millisecond, 500
	longNap             = 20 * time.Millisecond
	fakeStepMax         = time.Hour
)

// await returns when a reply is ready, done is closed, or the engine has stopped.
func (p *poller) await(e *engine, done <-chan struct{}, ready func() bool) {
	for ; !ready(); p.naps++ {
		select {
		case <-done:
			return
		default:
		}
		length := shortNap
		if p.naps >= shortNaps {
			if length = longNap; p.step < fakeStepMax {
				p.step += p.step/4 + time.Millisecond
			}
			sleepUnless(done, p.step)
		}
		if !e.nap(length) {
			return
		}
	}
}

// sleepUnless sleeps for length. It returns false if done is closed first.
func sleepUnless(done <-chan struct{}, length time.Duration) bool {
	timer := time.NewTimer(length)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-done:
		return false
	}
}
