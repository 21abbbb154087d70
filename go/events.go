package redlock

import (
	"fmt"
	"time"
)

// The library's operations and events. They match the enums in lib/wasm/api.h.
const (
	opAcquire int32 = iota
	opExtend
	opRelease
	opKeep
)

const (
	acquired int32 = iota
	extended
	released
	atRisk
	lost
	waiting
	// The remaining events concern the client, not a lock.
	allClosed
	quorum
	drained
	changed
	warning
)

// eventOf returns the event that has the result of an operation.
func eventOf(operation int32) int32 {
	if operation == opKeep {
		return released
	}
	return operation
}

// event is a notification from the library. It is queued, and delivered after the library has returned.
type event struct {
	number  uint32 // The ID of a lease or a question.
	kind    int32
	why     *Error
	holder  *Holder
	isReply bool // Whether it answers a question.
}

func (ev *event) isGrant() bool { return ev.kind == acquired && ev.why == nil && !ev.isReply }

func (e *engine) Xanswer(server, vote int32, remaining float64, problem int32) {
	left := time.Duration(0)
	if remaining > 0 {
		left = time.Duration(remaining) * time.Millisecond
	}
	e.answers = append(e.answers, Answer{e.text(server), e.text(vote), left, e.message(problem)})
}

func (e *engine) Xlist(servers, needed, agreed int32) {
	e.lists = append(e.lists, ServerList{int(servers), int(needed), int(agreed)})
}

func (e *engine) Xnotify(number, kind, status, why, details int32) {
	if kind == warning {
		e.warnings.log(e.text(why))
		return
	}
	ev := event{number: uint32(number), kind: kind, isReply: kind == drained || kind == changed}
	if why != 0 {
		ev.why = &Error{Words: e.message(why), Answers: e.answers, Lists: e.lists, cause: Status(status)}
		if details != 0 {
			ev.why.details = e.message(details)
		}
		e.answers, e.lists = nil, nil
	}
	if lock := e.leases[ev.number]; kind == lost && lock != nil {
		lock.finish(lock.failure(ev.why)) // Record the reason before any goroutine can see that the lock is not held.
	}
	e.events = append(e.events, ev)
}

func (e *engine) Xpeeked(question, status, why, held int32, remaining float64, readers int32) {
	ev := event{number: uint32(question), isReply: true}
	if status != 0 {
		ev.why = &Error{Words: e.message(why), cause: Status(status)}
	} else if held != 0 {
		ev.holder = &Holder{Shared: readers != 0, Remaining: -1}
		if remaining >= 0 {
			ev.holder.Remaining = time.Duration(remaining) * time.Millisecond
		}
	}
	e.events = append(e.events, ev)
}

func (e *engine) Xtrace(line int32) {
	select {
	case e.lines <- e.text(line):
	default: // The program cannot keep up.
	}
}

// trace runs in its own goroutine, because Options.Trace may block or call the client.
func (e *engine) trace() {
	for line := range e.lines {
		e.options.Trace(printable(line))
	}
}

// notifyQuorum runs in its own goroutine, because Options.OnQuorum may block or call the client.
func (e *engine) notifyQuorum() {
	for why := range e.changes {
		if why == nil {
			e.options.OnQuorum(nil)
		} else {
			e.options.OnQuorum(why)
		}
	}
}

// putLatest sends to a channel with a capacity of 1, replacing any value that has not been received yet.
func putLatest(to chan *Error, why *Error) {
	select {
	case <-to:
	default:
	}
	to <- why
}

// report delivers the queued events. Any work that they cause is done in the next turn.
func (e *engine) report() {
	events := e.events
	e.events, e.reported = e.reported[:0], events
	// Wake new holders first, because their leases are running. No other event of a lock precedes its grant.
	for _, ev := range events {
		if ev.isGrant() && e.leases[ev.number] != nil {
			e.leases[ev.number].handle(acquired, nil)
		}
	}
	for i, ev := range events {
		events[i] = event{}
		if ev.isGrant() {
			continue
		}
		lock := e.leases[ev.number]
		switch {
		case ev.isReply:
			e.asked[ev.number].answer(e, ev)
			delete(e.asked, ev.number)
		case ev.kind == allClosed:
			e.over = true
		case ev.kind == quorum:
			putLatest(e.changes, ev.why)
		case lock != nil:
			lock.handle(ev.kind, ev.why)
		}
	}
}

// panicMessage describes a panic in the library, which shuts down only the affected client.
func panicMessage(fault interface{}) string {
	return fmt.Sprint("a fault in the library has ended the client: ", fault)
}

func (e *engine) Xfail(why int32) { panic(e.text(why)) }
