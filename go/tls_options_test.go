package redlock

// TLS options that no server uses, and the size of certificate files.

import (
	"context"
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	inClearText = "Options.TLS: no node has a rediss:// URL, so the password would be sent in clear text"
	tlsFileMax  = 16 << 20
)

// invalid checks the kind and the text of an error.
func invalid(t *testing.T, err error, words string) {
	t.Helper()
	if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), words) {
		t.Errorf("%v in place of %s", err, words)
	}
}

// openError returns the error of Open, and leaves no client behind.
func openError(urls []string, options *Options) error {
	client, err := Open(urls, options)
	if err == nil {
		client.Close()
	}
	return err
}

func withPassword(url string) string { return strings.Replace(url, "//", "//:first@", 1) }

func TestTheOptionTLSRefusesToSendAPasswordInClearText(t *testing.T) {
	withoutNodes(t)
	only, config := newServer(t, first), &tls.Config{}
	file := filepath.Join(t.TempDir(), "password")
	replace(t, file, []byte("first\n"))
	ask := func(context.Context, string) (string, string, error) { return "", "first", nil }
	refuses := func(urls []string, options Options) {
		t.Helper()
		options.TLS = config
		err := openError(urls, &options)
		if invalid(t, err, inClearText); err != nil && strings.Contains(err.Error(), ":first") {
			t.Error(err)
		}
	}
	refuses([]string{withPassword(only.url())}, Options{})
	refuses([]string{only.url()}, Options{Credentials: ask})
	refuses([]string{only.url()}, Options{CredentialsFile: file})
	for _, text := range []string{withPassword(only.url()), only.url() + "\ncredentials-file = " + file} {
		settings(t, "nodes = "+text)
		refuses(nil, Options{})
	}
}

func TestSetNodesRefusesToSendAPasswordInClearText(t *testing.T) {
	withoutNodes(t)
	before, after := newServer(t), newServer(t, first)
	client := openedFor(t, []string{before.url()}, &Options{TLS: &tls.Config{}, NoRestartGuard: true, Logger: new(logged).logger()})
	both := []string{before.url(), "|", withPassword(after.url())}
	invalid(t, client.SetNodes(context.Background(), both), inClearText)
	settings(t, "nodes = "+strings.Join(both, " "))
	invalid(t, client.SetNodes(context.Background(), nil), inClearText)
	works(t, client)
}

// warningsOf returns what a client logs about TLS in its whole life.
func warningsOf(t *testing.T, urls []string, options Options) []string {
	t.Helper()
	var output logged
	options.Logger, options.NoRestartGuard = output.logger(), true
	client := openedFor(t, urls, &options)
	works(t, client)
	setNodes(t, client, urls)
	client.Close()
	<-client.engine.warnings.written
	return output.with("TLS")
}

func TestUnusedTLSSettingsCauseOneWarning(t *testing.T) {
	withoutNodes(t)
	plain, guarded := []string{newServer(t).url()}, []string{withPassword(newServer(t, first).url())}
	file := settings(t, "nodes = "+guarded[0]+"\ntls-ca = /missing/ca.crt\n")
	for _, each := range []struct {
		name    string
		urls    []string
		options Options
	}{
		{"Options.TLS", plain, Options{TLS: &tls.Config{}}},
		{"Options.TLS", plain, Options{TLS: &tls.Config{}, TLSCAFile: "/missing/ca.crt"}},
		{"Options.TLSCAFile", guarded, Options{TLSCAFile: "/missing/ca.crt"}},
		{"Options.TLSCertFile", guarded, Options{TLSCertFile: "/missing/client.crt", TLSKeyFile: "/missing/client.key"}},
		{file + ": line 2: tls-ca", nil, Options{}},
		{"Options.TLSCAFile", nil, Options{TLSCAFile: "/missing/other.crt"}},
	} {
		lines := warningsOf(t, each.urls, each.options)
		if len(lines) != 1 || !strings.HasPrefix(lines[0], "redlock: "+each.name+": no node has a rediss:// URL") {
			t.Errorf("%s: %q", each.name, lines)
		}
	}
}

func TestUsedOrAbsentTLSSettingsCauseNoWarning(t *testing.T) {
	withoutNodes(t)
	plain := withPassword(newServer(t, first).url())
	encrypted := strings.Replace(newTLSServer(t, "server", "no").url(), "redis", "rediss", 1)
	settings(t, "nodes = "+plain)
	for _, lines := range [][]string{
		warningsOf(t, []string{plain}, Options{}),
		warningsOf(t, nil, Options{}),
		warningsOf(t, []string{plain, encrypted}, Options{TLS: trusting(t, "ca.crt")}),
	} {
		if len(lines) != 0 {
			t.Error(lines)
		}
	}
}

func TestALockMayShareTheOptionTLSWithItsClient(t *testing.T) {
	t.Parallel()
	config := trusting(t, "ca.crt")
	client := secure(t, newTLSServer(t, "server", "no"), "rediss://localhost", Options{TLS: config})
	taken(t, client, "shared options", &Options{TLS: config})
}

// refusesTLSFile checks the error for a file in each of the three options.
func refusesTLSFile(t *testing.T, file, words string) {
	t.Helper()
	for name, options := range map[string]Options{
		"TLSCAFile":   {TLSCAFile: file},
		"TLSCertFile": {TLSCertFile: file, TLSKeyFile: fileOf(t, "client.key")},
		"TLSKeyFile":  {TLSCertFile: fileOf(t, "client.crt"), TLSKeyFile: file},
	} {
		invalid(t, openError([]string{"rediss://127.0.0.1:1"}, &options), name+": "+file+": "+words)
	}
}

// padded returns a certificate file that is valid, and filled up to this size.
func padded(t *testing.T, name string, size int64) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	replace(t, file, textOf(t, fileOf(t, name)))
	if err := os.Truncate(file, size); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestCertificateFilesHaveASizeLimit(t *testing.T) { // Not parallel: reading 16 MiB would slow down other tests.
	url := strings.Replace(newServer(t).url(), "redis", "rediss", 1)
	if err := openError([]string{url}, &Options{TLSCAFile: padded(t, "ca.crt", tlsFileMax)}); err != nil {
		t.Error(err)
	}
	for _, size := range []int64{tlsFileMax + 1, 300e6} {
		refusesTLSFile(t, padded(t, "ca.crt", size), "larger than 16 MiB")
	}
}

// reconnects checks that the client works on a new connection.
func reconnects(t *testing.T, only *server, client *Client) {
	t.Helper()
	works(t, client)
	only.ask(t, "CLIENT", "KILL", "TYPE", "normal")
	works(t, client)
}

func TestAFileThatHasGrownTooLargeIsNotReadAgain(t *testing.T) {
	t.Parallel()
	only, file := newTLSServer(t, "server", "no"), filepath.Join(t.TempDir(), "ca.crt")
	replace(t, file, textOf(t, fileOf(t, "ca.crt")))
	client := secure(t, only, "rediss://localhost", Options{TLSCAFile: file})
	// With this authority, the client would not trust the server.
	if err := os.Rename(padded(t, "stranger.crt", tlsFileMax+1), file); err != nil {
		t.Fatal(err)
	}
	reconnects(t, only, client)
}
