package redlock

import (
	"context"
	"strings"
)

// Questions that no lock of this client is needed for.

// question is one that the library has not answered yet.
type question struct {
	reply event
	ready chan *Error // Gets nil when the reply is there.
}

func (q *question) answer(reply event) {
	q.reply = reply
	q.ready <- nil
}

// question begins one, unless begin returns a status, and waits for the reply. If the context ends before, leave asks for another reply;
// it may be nil.
func (e *engine) question(ctx context.Context, begin func(number int32) int32, leave func(number int32)) event {
	if ctx == nil {
		return event{why: noContext()}
	}
	q := &question{ready: e.newChannel()}
	number := uint32(0) // Of the goroutine of the engine.
	e.do(func() {
		e.last++
		number = e.last
		e.asked[number] = q
		if begin(int32(number)) != 0 {
			delete(e.asked, number)
			q.answer(event{why: e.refusal()})
		}
	})
	done := ctx.Done()
	if e.foreign() {
		new(poller).await(e, done, func() bool { return len(q.ready) > 0 })
	}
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
	is := e.question(ctx, func(number int32) int32 {
		at := e.copy(resource)
		defer e.release(at)
		return e.module.Xpeek(at, int32(len(resource)), number)
	}, nil)
	if is.why != nil {
		return nil, newLock(e, []string{resource}, nil).failure(is.why)
	}
	return is.holder, nil
}

func (e *engine) drain(ctx context.Context) error {
	begin := func(number int32) int32 { return e.module.Xdrain(number) }
	if is := e.question(ctx, begin, nil); is.why != nil {
		return is.why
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
	case errTimedOut: // The context is over, whatever has ended it.
		why.cause = ctx.Err()
	case errCanceled: // By another call.
		why.cause = context.Canceled
	}
	return why
}

func (e *engine) metrics(label string) string {
	at := int32(0)
	if label != "" {
		at = e.copy(strings.ReplaceAll(label, "\x00", `\x00`)) // The library would cut it there.
	}
	text := e.module.Xmetrics(at)
	defer e.release(at, text)
	return e.text(text)
}
