package redlock

import (
	"fmt"
	"time"
)

// What the library is asked for, and what it reports: as in lib/wasm/api.h.
const (
	opAcquire int32 = iota
	opExtend
	opRelease
)

const (
	acquired int32 = iota
	extended
	released
	atRisk
	lost
	waiting
	// Of the client.
	allClosed
	quorum
	drained
	changed
	warning
)

// event is what the library reports, while it works. It is passed on when the library is done.
type event struct {
	number  uint32 // Of a lease, or of a question.
	kind    int32
	why     *Error
	holder  *Holder
	isReply bool // To a question.
}

func (is *event) isGrant() bool { return is.kind == acquired && is.why == nil && !is.isReply }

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
	is := event{number: uint32(number), kind: kind, isReply: kind == drained || kind == changed}
	if why != 0 {
		is.why = &Error{Words: e.message(why), Answers: e.answers, Lists: e.lists, cause: Status(status)}
		if details != 0 {
			is.why.details = e.message(details)
		}
		e.answers, e.lists = nil, nil
	}
	if lock := e.leases[is.number]; kind == lost && lock != nil {
		lock.finish(lock.failure(is.why)) // Before any goroutine can see that it is not held, and ask why.
	}
	e.events = append(e.events, is)
}

func (e *engine) Xpeeked(question, status, why, held int32, remaining float64, readers int32) {
	is := event{number: uint32(question), isReply: true}
	if status != 0 {
		is.why = &Error{Words: e.message(why), cause: Status(status)}
	} else if held != 0 {
		is.holder = &Holder{Shared: readers != 0, Remaining: -1}
		if remaining >= 0 {
			is.holder.Remaining = time.Duration(remaining) * time.Millisecond
		}
	}
	e.events = append(e.events, is)
}

func (e *engine) Xtrace(line int32) {
	select {
	case e.lines <- e.text(line):
	default: // The program cannot keep up.
	}
}

// trace has a goroutine of its own: the program may take its time, and call the client.
func (e *engine) trace() {
	for line := range e.lines {
		e.options.Trace(printable(line))
	}
}

// tellQuorum has a goroutine of its own, too.
func (e *engine) tellQuorum() {
	for why := range e.changes {
		if why == nil {
			e.options.OnQuorum(nil)
		} else {
			e.options.OnQuorum(why)
		}
	}
}

// putLatest replaces an event that was not received in time. The channel has room for one.
func putLatest(to chan *Error, why *Error) {
	select {
	case <-to:
	default:
	}
	to <- why
}

// report passes on what has happened. What that leads to is done in the next turn.
func (e *engine) report() {
	events := e.events
	e.events, e.reported = e.reported[:0], events
	// New holders are woken first, because their leases are running. No other event of a lock comes before that one.
	for _, is := range events {
		if is.isGrant() && e.leases[is.number] != nil {
			e.leases[is.number].hear(acquired, nil)
		}
	}
	for i, is := range events {
		events[i] = event{}
		if is.isGrant() {
			continue
		}
		lock := e.leases[is.number]
		switch {
		case is.isReply:
			e.asked[is.number].answer(is)
			delete(e.asked, is.number)
		case is.kind == allClosed:
			e.over = true
		case is.kind == quorum:
			putLatest(e.changes, is.why)
		case lock != nil:
			lock.hear(is.kind, is.why)
		}
	}
}

// faultWords are for a fault in the library, which ends that client, and nothing else.
func faultWords(fault interface{}) string {
	return fmt.Sprint("a fault in the library has ended the client: ", fault)
}

func (e *engine) Xfail(why int32) { panic(e.text(why)) }
