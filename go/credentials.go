package redlock

import (
	"context"
	"fmt"
	"strings"
	"sync"
)

// secret has the user and password for one server. The function of the program is asked at each
// connection; an answer that comes too late for one serves the next.
type secret struct {
	server string
	life   context.Context // Of the engine.
	ask    func(ctx context.Context, server string) (user, password string, err error)

	guard  sync.Mutex
	flight chan struct{} // Closed when the answer is there; nil: nothing was asked.
	text   string
	fault  string // Why there is no text.
	used   bool
}

// secretFor returns nil if there is no such function.
func (e *engine) secretFor(server string) *secret {
	if e.options.Credentials == nil {
		return nil
	}
	if e.secrets[server] == nil {
		e.secrets[server] = &secret{server: server, life: e.life, ask: e.options.Credentials, used: true}
	}
	return e.secrets[server]
}

// fetch waits for the answer, or for the end of the context.
func (s *secret) fetch(ctx context.Context) {
	if s == nil {
		return
	}
	s.guard.Lock()
	if s.flight == nil && s.used {
		s.flight = make(chan struct{})
		go s.answer()
	}
	flight := s.flight
	s.guard.Unlock()
	if flight == nil {
		return
	}
	select {
	case <-flight:
	case <-ctx.Done():
	}
}

// answer shows only the type of an error or a panic, because its text may contain a secret.
func (s *secret) answer() {
	text, fault := "", "Options.Credentials exited its goroutine without returning"
	defer func() {
		if value := recover(); value != nil {
			fault = fmt.Sprintf("Options.Credentials panicked with a value of type %T (its text is withheld)", value)
		}
		s.guard.Lock()
		defer s.guard.Unlock()
		s.text, s.fault, s.used = text, fault, false
		close(s.flight)
		s.flight = nil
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

// Xcredentials returns the length of user and password, or -1 and why there are none.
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
