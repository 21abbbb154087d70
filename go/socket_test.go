package redlock

// The buffers of a socket are bounded, with and without TLS, however much a server sends.

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// rogue serves each connection with a function. It returns its port.
func rogue(t *testing.T, config *tls.Config, serve func(net.Conn)) int {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			if config != nil {
				conn = tls.Server(conn, config)
			}
			go func() {
				defer conn.Close()
				serve(conn)
			}()
		}
	}()
	return listener.Addr().(*net.TCPAddr).Port
}

// flood stands before a server. After a subscription, it sends valid messages until the connection ends.
func flood(behind *server, sent *int64) func(net.Conn) {
	messages := bytes.Repeat([]byte("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$4\r\nmore\r\n"), 2000)
	return func(client net.Conn) {
		redis, err := net.Dial("unix", behind.socket)
		if err != nil {
			return
		}
		defer redis.Close()
		go func() { _, _ = io.Copy(redis, client); _ = redis.Close() }()
		buffer := make([]byte, readSize)
		for n := 0; err == nil && !bytes.Contains(buffer[:n], []byte("\nsubscribe\r")); {
			if n, err = redis.Read(buffer); err == nil {
				_, err = client.Write(buffer[:n])
			}
		}
		for err == nil {
			_, err = client.Write(messages)
			atomic.AddInt64(sent, int64(len(messages)))
		}
	}
}

// unread is the most that a connection of the client has read, and the library has not.
func unread(e *engine) (most int) {
	for _, s := range e.sockets {
		if s != nil {
			s.guard.Lock()
			if all := len(s.bytes) + len(s.unread); all > most {
				most = all
			}
			s.guard.Unlock()
		}
	}
	return most
}

func TestAServerThatNeverStopsTalkingCostsNeitherMemoryNorTimers(t *testing.T) {
	t.Parallel()
	pair, err := tls.LoadX509KeyPair(fileOf(t, "server.crt"), fileOf(t, "server.key"))
	if err != nil {
		t.Fatal(err)
	}
	for scheme, config := range map[string]*tls.Config{"redis": nil, "rediss": {Certificates: []tls.Certificate{pair}}} {
		servers, sent := []*server{newServer(t), newServer(t), newServer(t)}, new(int64)
		askAll(t, servers, "SET", "busy", "by another client")
		urls := urlsOf(servers)
		urls[2] = fmt.Sprint(scheme, "://127.0.0.1:", rogue(t, config, flood(servers[2], sent)))
		client := openedFor(t, urls, &Options{NoRestartGuard: true, TLS: trusting(t, "ca.crt")})
		go func(ctx context.Context) { _, _ = client.Lock(ctx, "busy", nil) }(within(t, time.Minute))
		until(t, "the flood", func() bool { return atomic.LoadInt64(sent) > 0 })

		most, e := 0, client.engine
		e.ask(func() { time.Sleep(200 * time.Millisecond); most = unread(e) })
		if most > 2*bytesMax {
			t.Fatalf("%s: %d bytes were read while the library was busy", scheme, most)
		}
		before := atomic.LoadInt64(sent)
		until(t, "that the client reads on", func() bool { return atomic.LoadInt64(sent) > before })
		// No server announces that a key has expired: only a timer of the client finds it out.
		askAll(t, servers, "SET", "expires", "by another client", "PX", "500")
		taken(t, client, "expires", &Options{TTL: time.Minute})
		client.Close()
	}
}

func TestASocketThatResetsDiscardsWhatItHasNotWritten(t *testing.T) {
	t.Parallel()
	near, far := net.Pipe() // It has no buffer, like a socket that is full.
	s := &socket{conn: near, connected: true, cancel: func() {}, rest: []byte("release"), writing: true}
	s.news = sync.NewCond(&s.guard)
	go s.write()
	s.resetOnClose()
	s.end()
	if late, _ := io.ReadAll(far); len(late) > 0 {
		t.Fatalf("%q was written after the end", late)
	}
}
