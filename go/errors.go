package redlock

import (
	"context"
	"errors"
	"strconv"
	"time"
)

// Status is the reason for an error. Test for it with errors.Is, as in errors.Is(err, redlock.ErrHeld).
type Status int

// These are the reasons that an [Error] can wrap. Their numeric values never change.
const (
	ErrInvalid     Status = -1  // An argument or option is invalid.
	ErrMemory      Status = -2  // Out of memory.
	ErrBusy        Status = -3  // Another goroutine is running the same operation on this lock.
	ErrHeld        Status = -4  // Another client holds the lock. After a timeout, context.DeadlineExceeded matches too.
	ErrNoQuorum    Status = -5  // Too few servers can vote for this client. Another client may still get the lock.
	ErrExpired     Status = -7  // The lease has expired, so another client may hold the lock.
	ErrLost        Status = -8  // The lock was deleted on the servers, so another client may hold it.
	ErrClosed      Status = -10 // The client is closed, or Drain was called.
	ErrUnsupported Status = -11 // The options are incompatible with each other or with these servers.
	ErrEntropy     Status = -12 // The system could not provide random bytes.
	ErrMismatch    Status = -16 // Other clients use different servers, KeyFormat or MaxTTL. See Options.Mismatch.
	ErrOtherData   Status = -17 // A key that the lock needs holds other data. Use another name or KeyFormat.

	// ErrAtRisk means that the lease is about to expire, because it was not renewed or because of Options.MaxHold. It is
	// the cause with which Lock.Context is canceled, and Do may return it.
	ErrAtRisk Status = 1

	// Programs get the error of the context in place of these two.
	errTimedOut Status = -6
	errCanceled Status = -9
)

var texts = map[Status]string{
	ErrInvalid:     "invalid argument",
	ErrMemory:      "out of memory",
	ErrBusy:        "another goroutine is running the same operation on the lock",
	ErrHeld:        "held by another client",
	ErrNoQuorum:    "too few servers can vote",
	ErrExpired:     "the lease has expired: another client may hold the lock",
	ErrLost:        "the lock was deleted on the servers: another client may hold it",
	ErrClosed:      "the client is closed",
	ErrUnsupported: "not supported",
	ErrEntropy:     "the system could not provide random bytes",
	ErrMismatch:    "other clients use different servers, a different KeyFormat or a different MaxTTL",
	ErrOtherData:   "a key that the lock needs holds other data",
	ErrAtRisk:      "the lease was not renewed and is about to expire",
}

// Error returns a short description of the status.
func (status Status) Error() string {
	if text, known := texts[status]; known {
		return text
	}
	return "status " + strconv.Itoa(int(status))
}

// Answer is one server's response to a request for a lock.
type Answer struct {
	Server string // The server's address: host:port, or the path of a Unix socket.
	// Vote is one of:
	//   - "granted": the server granted the request.
	//   - "held": another client holds the lock.
	//   - "missing": the lock to renew or release was not there.
	//   - "error", "timed out", "unreachable": the request failed.
	//   - "withheld": the server cannot vote yet, because it is new or was restarted.
	//   - "none": the server was not asked.
	Vote      string
	Remaining time.Duration // Time until the other lease expires or the server can vote, or 0 if unknown.
	Problem   string        // Why the server did not vote.
}

// ServerList is the vote count for one list of servers: how many it has, how many must agree, and how many did. A
// client usually has one list. While its servers are being changed, it has an old and a new list, and needs a majority
// of each; see [Client.SetNodes].
type ServerList struct{ Servers, Needed, Agreed int }

// Error is the type of the errors that this package returns. Its message contains the name of the lock, the reason, and
// each server's answer. It wraps either a [Status] or the context's error. If the lease was at risk or lost and the
// work passed to Do failed too, errors.Is and errors.As also find the error from the work.
type Error struct {
	Words   string       // The error message.
	Answers []Answer     // Each server's answer, if any server was asked.
	Lists   []ServerList // The vote count for each list of servers.
	Option  string       // For ErrInvalid, the field of Options or the argument that is invalid, if it is known.
	Server  int          // The position of the invalid URL, counting from 1, or 0.
	cause   error
	details string // The suffix of Words that lists the servers' answers.
	also    error  // A second error that this one matches.
	byLease bool   // The lease canceled the work, not the program, so context.Canceled in also must not match.
}

// errorOf returns an Error whose message is just the description of the status.
func errorOf(status Status) *Error { return &Error{Words: status.Error(), cause: status} }

// Error returns the error message.
func (err *Error) Error() string { return err.Words }

// Unwrap returns the reason for the error.
func (err *Error) Unwrap() error { return err.cause }

// badArgument is the error for a wrong argument.
func badArgument(message string) *Error { return &Error{Words: message, cause: ErrInvalid} }

// badOption is the error for a wrong field of Options.
func badOption(name, reason string) *Error {
	return &Error{Words: name + ": " + reason, Option: name, cause: ErrInvalid}
}

func noContext() *Error {
	return badArgument("ctx: expected a context, such as context.Background(), not nil")
}

// Is lets errors.Is match the second reason of an error that has two. An error that matches [ErrClosed] also matches
// [ErrInvalid].
func (err *Error) Is(target error) bool {
	if err.cause == ErrClosed && target == ErrInvalid {
		return true
	}
	return err.also != nil && !(err.byLease && target == context.Canceled) && errors.Is(err.also, target)
}

// As lets errors.As find the second reason of an error that has two.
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
