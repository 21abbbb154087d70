package redlock

import (
	"context"
	"errors"
	"strconv"
	"time"
)

// Status is the reason of an error. Ask for it by errors.Is(err, redlock.ErrHeld).
type Status int

// Their values never change.
const (
	ErrInvalid     Status = -1  // An argument or an option is wrong.
	ErrMemory      Status = -2  // Out of memory.
	ErrBusy        Status = -3  // Another goroutine runs the same operation on this lock.
	ErrHeld        Status = -4  // Another client has the lock. After a wait in vain, the error also matches context.DeadlineExceeded.
	ErrNoQuorum    Status = -5  // Too few servers can vote for this client; another may still get the lock. Raise an alarm.
	ErrExpired     Status = -7  // The lease has ended: another client may have the lock.
	ErrLost        Status = -8  // The lock was deleted on the servers: another client may have it.
	ErrClosed      Status = -10 // The client is closed, or Drain was called.
	ErrUnsupported Status = -11 // The options do not go together, or not with these servers.
	ErrEntropy     Status = -12 // The system has no random bytes.
	ErrMismatch    Status = -16 // Other clients use other servers, another key format or another longest TTL: see Options.Mismatch.

	// ErrAtRisk: the lease was not renewed, and ends soon. This error ends Lock.Context, and Do may return it.
	ErrAtRisk Status = 1

	// Programs get the error of the context in place of these two.
	errTimedOut Status = -6
	errCanceled Status = -9
)

var texts = map[Status]string{
	ErrInvalid:     "invalid argument",
	ErrMemory:      "out of memory",
	ErrBusy:        "another goroutine runs the same operation on the lock",
	ErrHeld:        "held by another client",
	ErrNoQuorum:    "too few servers can vote",
	ErrExpired:     "the lease has ended: another client may have the lock",
	ErrLost:        "the lock was deleted on the servers: another client may have it",
	ErrClosed:      "the client is closed",
	ErrUnsupported: "not supported",
	ErrEntropy:     "the system has no random bytes",
	ErrMismatch:    "other clients use other servers, another key format or another longest TTL",
	ErrAtRisk:      "the lease was not renewed, and ends soon",
}

func (status Status) Error() string {
	if text, known := texts[status]; known {
		return text
	}
	return "status " + strconv.Itoa(int(status))
}

// Answer is what one server said about a lock.
type Answer struct {
	Server string // host:port, or a path.
	// "granted"; "held" by another client; "missing", where a lock to renew or release was not there; "error"; "timed out";
	// "unreachable"; "withheld": the server does not vote yet, since it is new or was restarted; "none": it was not asked.
	Vote      string
	Remaining time.Duration // Until the other lease ends, or until the server votes; 0: unknown.
	Problem   string        // Why the server did not vote, in words.
}

// ServerList is a list of servers, and how many of them have to agree. A client usually has one list. While the servers are being changed,
// it has an old and a new list, and needs a majority of each: see Client.SetNodes.
type ServerList struct{ Servers, Needed, Agreed int }

// Error is the type of all errors of this package. Its text names the lock, the reason, and what each server answered. It wraps a
// Status, or the error of the context. If the lease ended while the work of Do failed, errors.Is and errors.As also find the work's error.
type Error struct {
	Words   string
	Answers []Answer     // Of the servers, if any was asked.
	Lists   []ServerList // The same in numbers, for each list of servers.
	cause   error
	details string // The end of Words, after the words for the status: what the servers answered.
	also    error  // A second error that this one matches...
	ours    bool   // ...except for context.Canceled, since the lease has cancelled the work, and not the program.
}

// errorOf has no more to say than the status.
func errorOf(status Status) *Error { return &Error{Words: status.Error(), cause: status} }

func (err *Error) Error() string { return err.Words }
func (err *Error) Unwrap() error { return err.cause }

// badArgument is the error for a wrong argument.
func badArgument(words string) *Error { return &Error{Words: words, cause: ErrInvalid} }

func noContext() *Error {
	return badArgument("ctx: expected a context, such as context.Background(), not nil")
}

// Is also matches the second reason of an error that has two. A closed client is an invalid argument, too.
func (err *Error) Is(target error) bool {
	if err.cause == ErrClosed && target == ErrInvalid {
		return true
	}
	return err.also != nil && !(err.ours && target == context.Canceled) && errors.Is(err.also, target)
}

// As also looks at the second reason of an error that has two.
func (err *Error) As(target interface{}) bool {
	return err.also != nil && (errors.As(err.cause, target) || errors.As(err.also, target))
}

// and returns a copy of the error that also matches the other one.
func (err *Error) and(other error) *Error {
	both := *err
	if both.also != nil {
		both.cause = err
	}
	both.also = other
	return &both
}
