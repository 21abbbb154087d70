package redlock

// TLS with a tls.Config: which servers a client trusts, and its own certificate.

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

var certificates struct {
	sync.Once
	folder string
	err    error
}

// fileOf returns the path of a certificate or key of test/live/tls/make_certs.sh.
func fileOf(t *testing.T, name string) string {
	t.Helper()
	certificates.Do(func() {
		if certificates.folder, certificates.err = os.MkdirTemp("", "rl-go-tls-"); certificates.err == nil {
			certificates.err = exec.Command("../test/live/tls/make_certs.sh", certificates.folder).Run()
		}
	})
	if certificates.err != nil {
		t.Skip(certificates.err)
	}
	return filepath.Join(certificates.folder, name)
}

func textOf(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// trusting is a configuration as programs make it.
func trusting(t *testing.T, authority string) *tls.Config {
	t.Helper()
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(textOf(t, fileOf(t, authority))) {
		t.Fatal(authority)
	}
	return &tls.Config{RootCAs: pool}
}

// newTLSServer speaks TLS alone. If clients is "yes", they need certificates, too. It listens on all addresses of
// localhost, because a client reports only the error of the last one.
func newTLSServer(t *testing.T, certificate, clients string) *server {
	t.Helper()
	return newServer(t, "bind 127.0.0.1 -::1", "port 0", "tls-port PORT",
		"tls-auth-clients "+clients, "tls-ca-cert-file "+fileOf(t, "ca.crt"),
		"tls-cert-file "+fileOf(t, certificate+".crt"), "tls-key-file "+fileOf(t, certificate+".key"))
}

// secure returns a client that connects to the server by a name.
func secure(t *testing.T, only *server, host string, options Options) *Client {
	t.Helper()
	url := strings.Replace(only.url(), "redis://127.0.0.1", host, 1)
	options.NoRestartGuard = true
	options.ReconnectMax = 200 * time.Millisecond
	return openedFor(t, []string{url}, &options)
}

// says waits until the client has one of these problems.
func says(t *testing.T, client *Client, words string) {
	t.Helper()
	said := ""
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		said = problem(t, client)
		for _, each := range strings.Split(words, "|") {
			if strings.Contains(said, each) {
				return
			}
		}
	}
	t.Errorf("%q in place of %q", said, words)
}

func TestAServerIsTrustedByItsAuthority(t *testing.T) {
	t.Parallel()
	only := newTLSServer(t, "server", "no")
	for _, host := range []string{"rediss://localhost", "rediss://127.0.0.1"} {
		works(t, secure(t, only, host, Options{TLS: trusting(t, "ca.crt")}))
	}
	works(t, secure(t, only, "rediss://localhost", Options{TLS: trusting(t, "stranger.crt"), TLSCAFile: fileOf(t, "ca.crt")}))
	stranger := secure(t, only, "rediss://localhost", Options{TLS: trusting(t, "stranger.crt")})
	says(t, stranger, "certificate is from an unknown CA")
}

func TestTheConfigurationMaySayWhatCounts(t *testing.T) {
	t.Parallel()
	other := newTLSServer(t, "other", "no") // It is for redis.example.
	named := trusting(t, "ca.crt")
	named.ServerName = "redis.example"
	var all sync.WaitGroup
	for i := 0; i < 4; i++ { // Clients share it.
		client := secure(t, other, "rediss://localhost", Options{TLS: named})
		all.Add(1)
		go func() {
			defer all.Done()
			works(t, client)
		}()
	}
	all.Wait()
	works(t, secure(t, other, "rediss://localhost", Options{TLS: &tls.Config{InsecureSkipVerify: true}}))
	known.Store("redis.example", []string{"127.0.0.1"})
	works(t, secure(t, other, "rediss://redis.example", Options{TLSCAFile: fileOf(t, "ca.crt")}))
	old := trusting(t, "ca.crt")
	old.MaxVersion = tls.VersionTLS10
	old.MinVersion = tls.VersionTLS10
	says(t, secure(t, newTLSServer(t, "server", "no"), "rediss://localhost", Options{TLS: old}), "protocol version")
}

func TestOtherHostsDoNotOverruleTheConfiguration(t *testing.T) {
	t.Parallel()
	address := strings.TrimPrefix(newTLSServer(t, "name", "no").url(), "redis://")
	for name, change := range map[string]func(*tls.Config){
		"":                 func(*tls.Config) {},
		"ServerName":       func(c *tls.Config) { c.ServerName = "redis.example" },
		"Time":             func(c *tls.Config) { c.Time = func() time.Time { return time.Unix(1, 0) } },
		"VerifyConnection": func(c *tls.Config) { c.VerifyConnection = func(tls.ConnectionState) error { return os.ErrInvalid } },
		"VerifyPeerCertificate": func(c *tls.Config) {
			c.VerifyPeerCertificate = func(_ [][]byte, chains [][]*x509.Certificate) error { return chains[0][0].VerifyHostname("pinned") }
		},
	} {
		given := trusting(t, "ca.crt")
		change(given)
		conn, err := tls.Dial("tcp", address, new(tlsFiles).config(given, "127.0.0.1", []string{"localhost"}))
		if err == nil {
			conn.Close()
		}
		if (err == nil) != (name == "") || given.InsecureSkipVerify {
			t.Errorf("with %q: %v", name, err)
		}
	}
}

func TestAServerMayAskForTheCertificateOfTheClient(t *testing.T) {
	t.Parallel()
	only := newTLSServer(t, "server", "yes")
	pair, err := tls.LoadX509KeyPair(fileOf(t, "client.crt"), fileOf(t, "client.key"))
	if err != nil {
		t.Fatal(err)
	}
	both := trusting(t, "ca.crt")
	both.Certificates = []tls.Certificate{pair}
	works(t, secure(t, only, "rediss://localhost", Options{TLS: both}))
	works(t, secure(t, only, "rediss://localhost",
		Options{TLS: &tls.Config{Certificates: both.Certificates}, TLSCAFile: fileOf(t, "ca.crt")}))
	none := secure(t, only, "rediss://localhost", Options{TLS: trusting(t, "ca.crt")})
	says(t, none, "the server asks for a client certificate")
}

// replace writes a file as careful programs do.
func replace(t *testing.T, file string, text []byte) {
	t.Helper()
	if err := os.WriteFile(file+".new", text, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(file+".new", file); err != nil {
		t.Fatal(err)
	}
}

func TestDeadlinesLeaveAHandshakeItsBytes(t *testing.T) {
	t.Parallel()
	only := newTLSServer(t, "server", "no")
	for turn := 0; turn < 10; turn++ {
		client := secure(t, only, "rediss://localhost", Options{TLS: trusting(t, "ca.crt"), ConnectTimeout: time.Hour})
		go func() {
			for client.engine.ask(client.engine.readAll) { // As at a deadline.
			}
		}()
		works(t, client)
		client.Close()
	}
}
