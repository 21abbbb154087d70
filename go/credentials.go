package redlock

import (
	"context"
	"fmt"
	"strings"
	"sync"
)

// secret caches the user and password for one server. Options.Credentials is called for each connection, and a result
// that arrives too late for one connection is used for the next.
type secret struct {
	server string
	life   context.Context // Canceled when the engine stops.
	ask    func(ctx context.Context, server string) (user, password string, err error)

	guard   sync.Mutex
	pending chan struct{} // Closed when the pending call of ask returns; nil if there is none.
	text    string
	fault   string // The error message if the last call failed.
	used    bool
}

// secretFor returns the secret for a server, or nil if Options.Credentials is not set.
func (e *engine) secretFor(server string) *secret {
	if e.options.Credentials == nil {
		return nil
	}
	if e.secrets[server] == nil {
		e.secrets[server] = &secret{server: server, life: e.life, ask: e.options.Credentials, used: true}
	}
	return e.secrets[server]
}

// fetch requests credentials unless unused ones are cached, and waits until they arrive or ctx is done.
func (s *secret) fetch(ctx context.Context) {
	if s == nil {
		return
	}
	s.guard.Lock()
	if s.pending == nil && s.used {
		s.pending = make(chan struct{})
		go s.answer()
	}
	pending := s.pending
	s.guard.Unlock()
	if pending == nil {
		return
	}
	select {
	case <-pending:
	case <-ctx.Done():
	}
}

// answer calls Options.Credentials. It records only the type of an error or a panic, whose text may contain a secret.
func (s *secret) answer() {
	text, fault := "", "Options.Credentials exited its goroutine without returning"
	defer func() {
		if value := recover(); value != nil {
			fault = fmt.Sprintf("Options.Credentials panicked with a value of type %T (its text is withheld)", value)
		}
		s.guard.Lock()
		defer s.guard.Unlock()
		s.text, s.fault, s.used = text, fault, false
		close(s.pending)
		s.pending = nil
	}()
	switch user, password, err := s.ask(s.life, s.server); {
	case err != nil:
		fault = fmt.Sprintf("Options.Credentials returned an error of type %T (its text is withheld)", err)
	case strings.Contains(user+password, "\x00"):
		fault = "Options.Credentials returned a user or password with a NUL character"
	default:
		text, fault = user+"\x00"+password+"\x00", ""
	}
}

// Xcredentials writes the user and password and returns their length, or writes an error message and returns -1.
func (e *engine) Xcredentials(server, at, size int32) int32 {
	s := e.secretFor(e.text(server))
	s.guard.Lock()
	defer s.guard.Unlock()
	s.used = true
	switch {
	case s.fault != "":
		e.put(s.fault, at, size)
	case s.text == "":
		e.put("not available yet", at, size)
	case len(s.text) > int(size):
		e.put("user or password: too long", at, size)
	default:
		return e.put(s.text, at, size)
	}
	return -1
}
