package redlock

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// socket is a connection as the library sees it: it never blocks. Goroutines wait in its place.
//
//	server --> live() --> bytes --> take() --> unread --> the library
//	server <-- write() <-- rest <-- send() <-- say() <--- the library
//
// TLS, if there is any, is between bytes and unread, and between say() and send().
//
// live() pauses while bytesMax bytes wait for take(). So TCP slows down a server that talks faster than the library listens, and the
// engine gets back to its timers after a bounded amount of work.
type socket struct {
	engine           *engine
	number           int32
	network, address string
	ctx              context.Context
	cancel           context.CancelFunc

	// Set before it is connected.
	conn   net.Conn
	direct direct

	guard     sync.Mutex
	news      *sync.Cond
	bytes     []byte
	connected bool
	shaken    bool  // The TLS handshake is over.
	err       error // No more bytes will come.
	listed    bool  // In engine.arrived.
	taken     int   // How many of the bytes TLS may read before the next take().

	// Of the handshake.
	asked   atomic.Bool // The server has asked for a client certificate, and there is none.
	secured atomic.Bool // It has succeeded.

	// Of the engine.
	unread  []byte
	up      bool
	fault   error // io.EOF: closed by the server.
	tls     *tls.Conn
	shaking bool
	unsaid  []byte // Until the handshake is over.
	resets  bool   // See resetOnClose.

	otherHosts []string // Those that the certificate may also be for.

	writeGuard sync.Mutex
	rest       []byte // What the system has not taken at once.
	writing    bool
	closing    bool
}

const (
	readSize  = 16384
	bytesMax  = 4 * readSize
	keepAlive = 15 * time.Second
	lastWords = 2 * time.Second // For what is still to be written when it is closed.
)

// ---- Goroutines of its own ----

// live connects, and reads until there is nothing more to read.
func (s *socket) live(secret *secret) {
	dialer := net.Dialer{KeepAlive: keepAlive}
	conn, err := dialer.DialContext(s.ctx, s.network, s.address)
	if err == nil {
		secret.fetch(s.ctx) // Now, so that it is not an old one when the server is back.
	}
	s.change(func() {
		if s.connected, s.err = err == nil, err; err == nil {
			s.conn = conn
			s.attach(conn)
		}
	})
	if err == nil && s.ctx.Err() != nil { // end() may have come before.
		_ = conn.Close()
	}
	for err == nil {
		s.awaitRoom()
		err = s.readSoon()
	}
}

// awaitRoom waits until the engine has taken the bytes, if there are many. After end(), nobody does, and they are dropped.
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

// change does something that the engine has to look at.
func (s *socket) change(it func()) {
	s.guard.Lock()
	it()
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

// take has a look at what goroutines have reported.
func (s *socket) take() {
	s.guard.Lock()
	s.listed = false
	s.up = s.connected
	shaken, err := s.shaken, s.err
	if s.tls == nil {
		s.fault = err
		s.unread = append(s.unread, s.bytes...)
		s.drop(len(s.bytes))
	}
	s.taken = len(s.bytes)
	s.guard.Unlock()
	if s.shaking && shaken {
		s.shaking = false // If the handshake has failed, decrypt gets its error.
		s.say(s.unsaid)
		s.unsaid = nil
	}
	if s.tls != nil && !s.shaking {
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

// events are those that poll() would return.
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

func (s *socket) say(bytes []byte) {
	switch {
	case s.shaking:
		s.unsaid = append(s.unsaid, bytes...)
	case s.tls != nil:
		_, _ = s.tls.Write(bytes)
	default:
		s.send(bytes)
	}
}

// send takes everything.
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
		_ = s.conn.SetWriteDeadline(time.Now().Add(lastWords))
	} else {
		_ = s.conn.Close()
	}
}

// ---- TLS ----

// secure: from now on, all bytes go through TLS.
func (s *socket) secure(config *tls.Config) {
	if config.GetClientCertificate == nil {
		config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			for i := range config.Certificates { // As package tls chooses.
				if request.SupportsCertificate(&config.Certificates[i]) == nil {
					return &config.Certificates[i], nil
				}
			}
			s.asked.Store(true)
			return &tls.Certificate{}, nil
		}
	}
	s.tls = tls.Client(under{s.conn, s}, config)
	s.shaking = true
	go func() {
		err := s.tls.HandshakeContext(s.ctx)
		s.secured.Store(err == nil)
		s.change(func() {
			s.shaken = true
			if err != nil {
				s.err = err
			}
		})
	}()
}

// under is the connection under TLS. While the handshake goes on, reading waits for bytes; after it, the engine reads, and must not
// wait.
type under struct {
	net.Conn
	socket *socket
}

func (u under) Read(to []byte) (int, error) {
	s := u.socket
	s.guard.Lock()
	defer s.guard.Unlock()
	for len(s.bytes) == 0 {
		switch {
		case s.err != nil:
			return 0, s.err
		case s.shaken:
			return 0, errAgain
		}
		s.news.Wait()
	}
	from := s.bytes
	if s.shaken {
		from = from[:s.taken]
	}
	if len(from) == 0 { // The others came after take(), and bring about another one.
		return 0, errAgain
	}
	n := copy(to, from)
	s.drop(n)
	return n, nil
}

func (u under) Write(bytes []byte) (int, error) {
	u.socket.send(bytes)
	return len(bytes), nil
}

// again is an error after which TLS goes on, as after a time limit.
type again struct{}

func (again) Error() string   { return "nothing to read yet" }
func (again) Timeout() bool   { return true }
func (again) Temporary() bool { return true }

var errAgain error = again{}
