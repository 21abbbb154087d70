package redlock

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// socket presents a net.Conn to the library as a non-blocking socket. Helper goroutines make the blocking calls.
//
//	server --> run() ----> bytes --> take() --> unread ----> the library
//	server <-- write() <-- rest <--- send() <-- output() <-- the library
//
// With TLS, decryption happens between bytes and unread, and encryption between output() and send().
//
// run() pauses while bytesMax bytes wait for take(). TCP thus slows down a server that sends faster than the library
// reads, and the engine gets back to its timers after a bounded amount of work.
type socket struct {
	engine           *engine
	number           int32
	network, address string
	ctx              context.Context
	cancel           context.CancelFunc

	// These are valid once the socket is connected.
	conn   net.Conn
	direct direct

	guard         sync.Mutex
	news          *sync.Cond
	bytes         []byte
	connected     bool
	handshakeDone bool  // The TLS handshake has succeeded or failed.
	err           error // Why no more bytes will arrive, or nil.
	listed        bool  // Whether the socket is in engine.arrived.
	taken         int   // How many of the bytes TLS may read before the next take().

	// The goroutine of the TLS handshake sets these.
	asked   atomic.Bool // The server has asked for a client certificate, and there is none.
	secured atomic.Bool // The handshake has succeeded.

	// Only the engine's goroutine uses these.
	unread      []byte
	up          bool
	fault       error // Why the connection failed; io.EOF if the server closed it.
	tls         *tls.Conn
	inHandshake bool
	deferred    []byte // Output that waits for the TLS handshake to finish.
	resets      bool   // See resetOnClose.

	otherHosts []string // Further host names for which a certificate is accepted.

	writeGuard sync.Mutex
	rest       []byte // Output that could not be written without blocking.
	writing    bool
	closing    bool
}

const (
	readSize  = 16384
	bytesMax  = 4 * readSize
	keepAlive = 15 * time.Second
	lingerMax = 2 * time.Second // How long a closed socket may take to flush its output.
)

// ---- The socket's goroutines ----

// run connects, and then reads until the connection fails or is closed.
func (s *socket) run(secret *secret) {
	dialer := net.Dialer{KeepAlive: keepAlive}
	conn, err := dialer.DialContext(s.ctx, s.network, s.address)
	if err == nil {
		secret.fetch(s.ctx) // Only after connecting, so that the credentials are fresh after an outage.
	}
	s.change(func() {
		if s.connected, s.err = err == nil, err; err == nil {
			s.conn = conn
			s.attach(conn)
		}
	})
	if err == nil && s.ctx.Err() != nil { // end() may have run before conn was set.
		_ = conn.Close()
	}
	for err == nil {
		s.awaitRoom()
		err = s.readSoon()
	}
}

// awaitRoom waits while the input buffer is full. After end(), the engine no longer reads it, so it is discarded.
func (s *socket) awaitRoom() {
	s.guard.Lock()
	defer s.guard.Unlock()
	for len(s.bytes) >= bytesMax {
		if s.ctx.Err() != nil {
			s.drop(len(s.bytes))
		} else {
			s.news.Wait()
		}
	}
}

// drop removes the first n bytes. The caller holds the guard.
func (s *socket) drop(n int) {
	if len(s.bytes) >= bytesMax {
		s.news.Broadcast()
	}
	s.bytes = append(s.bytes[:0], s.bytes[n:]...)
	if s.taken -= n; s.taken < 0 {
		s.taken = 0
	}
}

// change runs a function under the guard, and then notifies the engine of the socket's new state.
func (s *socket) change(update func()) {
	s.guard.Lock()
	update()
	first := !s.listed
	s.listed = true
	s.news.Broadcast()
	s.guard.Unlock()
	if first {
		s.engine.guard.Lock()
		s.engine.arrived = append(s.engine.arrived, s)
		s.engine.guard.Unlock()
		s.engine.call()
	}
}

func (s *socket) write() {
	for {
		s.writeGuard.Lock()
		rest := s.rest
		s.rest = nil
		s.writing = len(rest) > 0
		isLast := s.closing && !s.writing
		s.writeGuard.Unlock()
		if isLast {
			_ = s.conn.Close()
		}
		if len(rest) == 0 {
			return
		}
		_, _ = s.conn.Write(rest) // If it fails, so does reading.
	}
}

// ---- The engine's side ----

// take collects the input and the state changes that the socket's goroutines have recorded.
func (s *socket) take() {
	s.guard.Lock()
	s.listed = false
	s.up = s.connected
	handshakeDone, err := s.handshakeDone, s.err
	if s.tls == nil {
		s.fault = err
		s.unread = append(s.unread, s.bytes...)
		s.drop(len(s.bytes))
	}
	s.taken = len(s.bytes)
	s.guard.Unlock()
	if s.inHandshake && handshakeDone {
		s.inHandshake = false // If the handshake has failed, decrypt gets its error.
		s.output(s.deferred)
		s.deferred = nil
	}
	if s.tls != nil && !s.inHandshake {
		s.decrypt()
	}
}

func (s *socket) decrypt() {
	buffer := &s.engine.decrypted
	for s.fault == nil {
		n, err := s.tls.Read(buffer[:])
		s.unread = append(s.unread, buffer[:n]...)
		if err == errAgain {
			return
		}
		s.fault = err
	}
}

// events returns the events that poll() would report for the socket.
func (s *socket) events() int32 {
	events := int32(0)
	if len(s.unread) > 0 || s.fault != nil {
		events |= readable
	}
	if s.up || s.fault != nil {
		events |= writable
	}
	return events
}

func (s *socket) output(bytes []byte) {
	switch {
	case s.inHandshake:
		s.deferred = append(s.deferred, bytes...)
	case s.tls != nil:
		_, _ = s.tls.Write(bytes)
	default:
		s.send(bytes)
	}
}

// send never blocks. It leaves the bytes that it cannot write immediately to a goroutine.
func (s *socket) send(bytes []byte) {
	s.writeGuard.Lock()
	defer s.writeGuard.Unlock()
	if !s.writing && len(bytes) > 0 {
		bytes = s.writeNow(bytes)
	}
	if len(bytes) == 0 {
		return
	}
	s.rest = append(s.rest, bytes...)
	if !s.writing {
		s.writing = true
		go s.write()
	}
}

// resetOnClose makes end, or the death of the process, discard the bytes that the server has not received.
func (s *socket) resetOnClose() {
	s.resets = true
	if tcp, ok := s.conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // It fails only if the connection is gone.
	}
}

// end closes the connection after the last bytes have been written, or at once after resetOnClose.
func (s *socket) end() {
	s.cancel()
	s.guard.Lock()
	connected := s.connected
	s.news.Broadcast()
	s.guard.Unlock()
	if !connected {
		return
	}
	s.writeGuard.Lock()
	defer s.writeGuard.Unlock()
	s.closing = true
	if s.writing && !s.resets {
		_ = s.conn.SetWriteDeadline(time.Now().Add(lingerMax))
	} else {
		_ = s.conn.Close()
	}
}

// ---- TLS ----

// secure starts the TLS handshake. All later traffic is encrypted.
func (s *socket) secure(config *tls.Config) {
	if config.GetClientCertificate == nil {
		config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			for i := range config.Certificates { // Choose a certificate as package tls does.
				if request.SupportsCertificate(&config.Certificates[i]) == nil {
					return &config.Certificates[i], nil
				}
			}
			s.asked.Store(true)
			return &tls.Certificate{}, nil
		}
	}
	s.tls = tls.Client(tlsTransport{s.conn, s}, config)
	s.inHandshake = true
	go func() {
		err := s.tls.HandshakeContext(s.ctx)
		s.secured.Store(err == nil)
		s.change(func() {
			s.handshakeDone = true
			if err != nil {
				s.err = err
			}
		})
	}()
}

// tlsTransport is the connection underneath TLS. Reads block during the handshake, but not afterward, when the engine
// is the reader.
type tlsTransport struct {
	net.Conn
	socket *socket
}

func (u tlsTransport) Read(to []byte) (int, error) {
	s := u.socket
	s.guard.Lock()
	defer s.guard.Unlock()
	for len(s.bytes) == 0 {
		switch {
		case s.err != nil:
			return 0, s.err
		case s.handshakeDone:
			return 0, errAgain
		}
		s.news.Wait()
	}
	from := s.bytes
	if s.handshakeDone {
		from = from[:s.taken]
	}
	if len(from) == 0 { // The remaining bytes arrived after take(), and will trigger another call of it.
		return 0, errAgain
	}
	n := copy(to, from)
	s.drop(n)
	return n, nil
}

func (u tlsTransport) Write(bytes []byte) (int, error) {
	u.socket.send(bytes)
	return len(bytes), nil
}

// again is a temporary error. As with a timeout, the TLS connection remains usable after it.
type again struct{}

func (again) Error() string   { return "nothing to read yet" }
func (again) Timeout() bool   { return true }
func (again) Temporary() bool { return true }

var errAgain error = again{}
