package redlock

import (
	"context"
	"strings"
)

// Requests that need no lock: Peek, Drain, SetNodes and Metrics.

// question is such a request that the library has not answered yet.
type question struct {
	reply   event
	ready   chan *Error // Receives nil once reply is set.
	sleeper sleeper
}

func (q *question) answer(e *engine, reply event) {
	q.reply = reply
	q.sleeper.wake(e)
	q.ready <- nil
}

// question starts a request by calling begin, which returns a status, and waits for the reply. If the context is done
// first, it calls leave to make the library reply immediately, or returns the context's error if leave is nil.
func (e *engine) question(ctx context.Context, begin func(number int32) int32, leave func(number int32)) event {
	if ctx == nil {
		return event{why: noContext()}
	}
	q := &question{ready: e.newChannel()}
	number := uint32(0) // Used only in the engine's goroutine.
	e.do(func() {
		e.last++
		number = e.last
		e.asked[number] = q
		if begin(int32(number)) != 0 {
			delete(e.asked, number)
			q.answer(e, event{why: e.refusal()})
		}
	})
	done := ctx.Done()
	if e.foreign() {
		new(poller).await(e, done, func() bool { return len(q.ready) > 0 })
	}
	q.sleeper.fallAsleep()
	defer q.sleeper.rise(e)
	for {
		select {
		case <-q.ready:
			return q.reply
		case <-e.ended:
			return event{why: e.closed}
		case <-done:
		}
		if leave == nil {
			return event{why: &Error{Words: ctx.Err().Error(), cause: ctx.Err()}}
		}
		e.do(func() { leave(int32(number)) })
		done = nil
	}
}

func (e *engine) peek(ctx context.Context, resource string) (*Holder, error) {
	ev := e.question(ctx, func(number int32) int32 {
		at := e.copy(resource)
		defer e.release(at)
		return e.module.Xpeek(at, int32(len(resource)), number)
	}, nil)
	if ev.why != nil {
		return nil, newLock(e, []string{resource}, nil).failure(ev.why)
	}
	return ev.holder, nil
}

func (e *engine) drain(ctx context.Context) error {
	begin := func(number int32) int32 { return e.module.Xdrain(number) }
	if ev := e.question(ctx, begin, nil); ev.why != nil {
		return ev.why
	}
	return nil
}

func (e *engine) setNodes(ctx context.Context, urls []string) error {
	if ctx == nil {
		return noContext()
	}
	if ctx.Err() != nil {
		return &Error{Words: ctx.Err().Error(), cause: ctx.Err()}
	}
	if why := checkURLs(urls); why != nil {
		return why
	}
	why := e.question(ctx, func(number int32) int32 {
		return e.withURLs(urls, func(list, count int32) int32 { return e.module.XsetNodes(list, count, number) })
	}, e.module.XleaveNodes).why
	if why == nil {
		return nil
	}
	switch why.cause {
	case errTimedOut: // The library reports this for both a deadline and a canceled context.
		why.cause = ctx.Err()
	case errCanceled: // A later call has superseded this one.
		why.cause = context.Canceled
	}
	return why
}

func (e *engine) metrics(label string) string {
	at := int32(0)
	if label != "" {
		at = e.copy(strings.ReplaceAll(label, "\x00", `\x00`)) // A NUL would truncate the label.
	}
	text := e.module.Xmetrics(at)
	defer e.release(at, text)
	return e.text(text)
}
