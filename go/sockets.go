package redlock

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
)

// hosted contains the system resources that the library uses. Only the engine's goroutine accesses it.
type hosted struct {
	sockets     []*socket
	again       []*socket      // Sockets to serve again in the next turn.
	serving     []*socket      // Scratch space of serveAll.
	decrypted   [readSize]byte // Scratch space of decrypt.
	files       map[int32]*os.File
	environment []string
	tls         tlsFiles
	secrets     map[string]*secret // Keyed by the server's address.
	life        context.Context    // Canceled when the engine stops.
	cancel      context.CancelFunc
}

func newHosted() hosted {
	life, cancel := context.WithCancel(context.Background())
	return hosted{files: map[int32]*os.File{}, secrets: map[string]*secret{}, life: life, cancel: cancel}
}

const (
	readable = 1
	writable = 2

	// WASI error numbers.
	eagain = 6
	eio    = 29
)

// ---- DNS ----

func (e *engine) Xresolve(name, id int32) {
	host := e.text(name)
	go func() {
		addresses, err := net.DefaultResolver.LookupHost(e.life, host)
		e.do(func() { e.found(id, addresses, err) })
	}()
}

func (e *engine) found(id int32, addresses []string, err error) {
	for _, address := range addresses {
		at := e.copy(address)
		e.module.Xfound(id, at)
		e.release(at)
	}
	why, isUnknown := "it has no address", int32(0)
	if err != nil {
		var dns *net.DNSError
		why = errorText(err)
		if errors.As(err, &dns) && dns.IsNotFound {
			isUnknown = 1
		}
	}
	at := e.copy(why)
	e.module.Xresolved(id, at, isUnknown)
	e.release(at)
}

// errorText returns the message of the innermost error. The outer ones add only what is already known, such as the
// address.
func errorText(err error) string {
	var dns *net.DNSError
	if errors.As(err, &dns) {
		return dns.Err
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return strings.TrimPrefix(err.Error(), "tls: ")
}

// ---- Connections ----

func (e *engine) Xconnect(address, port int32) int32 {
	s := &socket{engine: e, network: "unix", address: e.text(address)}
	if port != 0 {
		s.network, s.address = "tcp", net.JoinHostPort(s.address, strconv.Itoa(int(port)))
	}
	s.news = sync.NewCond(&s.guard)
	s.ctx, s.cancel = context.WithCancel(e.life)
	for int(s.number) < len(e.sockets) && e.sockets[s.number] != nil {
		s.number++
	}
	if int(s.number) == len(e.sockets) {
		e.sockets = append(e.sockets, nil)
	}
	e.sockets[s.number] = s
	return s.number
}

func (e *engine) Xbegin(number, server int32) {
	s := e.sockets[number]
	secret := e.secretFor(e.text(server))
	go s.run(secret)
}

// serveAll notifies the library of all sockets that have new input or a new state.
func (e *engine) serveAll() {
	e.guard.Lock()
	arrived := len(e.arrived)
	e.serving = append(append(e.serving[:0], e.arrived...), e.again...)
	e.arrived, e.again = e.arrived[:0], e.again[:0]
	e.guard.Unlock()
	for i, s := range e.serving {
		if i < arrived && e.isOpen(s) {
			s.take()
		}
		e.serve(s)
	}
}

// readAll reads from all sockets directly, so that replies that have already arrived are counted before a deadline
// passes. If all processors are busy, the sockets' own goroutines may not run in time.
func (e *engine) readAll() {
	for _, s := range e.sockets {
		if s != nil && s.up && !s.inHandshake && s.fault == nil && s.readNow() { // A handshake reads its own input.
			s.take()
			e.serve(s)
		}
	}
}

func (e *engine) isOpen(s *socket) bool { return e.sockets[s.number] == s }

func (e *engine) serve(s *socket) {
	if !e.isOpen(s) || s.events() == 0 {
		return
	}
	e.module.Xready(s.number, s.events())
	for e.isOpen(s) && len(s.unread) > 0 && e.module.Xready(s.number, readable) != 0 {
	}
	if e.isOpen(s) && s.fault != nil {
		e.module.Xready(s.number, readable)
	}
}

// Xwatch is called when the library starts to watch for other events, which may already be pending.
func (e *engine) Xwatch(number, events int32) {
	if s := e.sockets[number]; s.events()&events != 0 {
		e.again = append(e.again, s)
	}
}

func (e *engine) Xread(number, at, size int32) int32 {
	s := e.sockets[number]
	switch {
	case len(s.unread) > 0:
		n := copy(e.memory()[uint32(at):][:size], s.unread)
		s.unread = s.unread[:copy(s.unread, s.unread[n:])] // Keeps the capacity.
		return int32(n)
	case s.fault == nil:
		return -eagain
	case s.fault == io.EOF:
		return 0
	}
	return -eio
}

func (e *engine) Xwrite(number, at, size int32) int32 {
	s := e.sockets[number]
	if s.fault != nil {
		return -eio
	}
	s.output(e.memory()[uint32(at):][:size])
	return 0
}

func (e *engine) XresetOnClose(number int32) { e.sockets[number].resetOnClose() }

func (e *engine) Xclose(number int32) {
	e.sockets[number].end()
	e.sockets[number] = nil
}

func (e *engine) endSockets() {
	for _, s := range e.sockets {
		if s != nil {
			s.end()
		}
	}
}

// ---- TLS ----

func (e *engine) XtlsRenew(why, size int32) int32 {
	const unchanged, reloaded, failed = 0, 1, 2 // enum rlk_tls_renewal
	changed, err := e.tls.load()
	switch {
	case err != nil:
		e.put(err.Error(), why, size)
		return failed
	case changed:
		return reloaded
	}
	return unchanged
}

func (e *engine) XtlsAllow(number, name int32) {
	s := e.sockets[number]
	s.otherHosts = append(s.otherHosts, e.text(name))
}

func (e *engine) XtlsStart(number, name int32) {
	s := e.sockets[number]
	s.secure(e.tls.config(e.options.TLS, e.text(name), s.otherHosts))
}

func (e *engine) XtlsWaits(number int32) int32 {
	if s := e.sockets[number]; s != nil && s.inHandshake {
		return 1
	}
	return 0
}

func (e *engine) XtlsOpen(ca, cert, key, fileMax, why, size int32) int32 {
	e.tls = tlsFiles{
		ca:   pemFile{option: "TLSCAFile", path: e.text(ca)},
		cert: pemFile{option: "TLSCertFile", path: e.text(cert)},
		key:  pemFile{option: "TLSKeyFile", path: e.text(key)},
		max:  int64(fileMax),
	}
	if _, err := e.tls.load(); err != nil {
		e.put(err.Error(), why, size)
		return 0
	}
	return 1
}
