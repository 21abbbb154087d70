package redlock

// Options.TLS when no server uses it.

import (
	"context"
	"crypto/tls"
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

const inClearText = "Options.TLS: no node has a rediss:// URL, so the password would be sent in clear text"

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

// remote returns a URL that still leads to this machine, but has no loopback address.
func remote(url string) string { return strings.Replace(url, "127.0.0.1", "0.0.0.0", 1) }

func withPassword(url string) string { return strings.Replace(url, "//", "//:first@", 1) }

func TestTheOptionTLSRefusesToSendAPasswordInClearText(t *testing.T) {
	withoutNodes(t)
	only, config := remote(newServer(t, first).url()), &tls.Config{}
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
	refuses([]string{withPassword(only)}, Options{})
	refuses([]string{only}, Options{Credentials: ask})
	refuses([]string{only}, Options{CredentialsFile: file})
	for _, text := range []string{withPassword(only), only + "\ncredentials-file = " + file} {
		settings(t, "nodes = "+text)
		refuses(nil, Options{})
	}
}

func TestSetNodesRefusesToSendAPasswordInClearText(t *testing.T) {
	withoutNodes(t)
	before, after := newServer(t), newServer(t, first)
	client := openedFor(t, []string{before.url()}, &Options{TLS: &tls.Config{}, NoRestartGuard: true, Logger: new(logged).logger()})
	both := []string{before.url(), "|", withPassword(remote(after.url()))}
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
	client.Close()
	<-client.engine.warnings.written
	return output.with("TLS")
}

func TestTheOptionTLSCausesOneWarningUnlessAServerUsesIt(t *testing.T) {
	t.Parallel()
	plain := newServer(t).url()
	for _, file := range []string{"", "/missing/ca.crt"} {
		lines := warningsOf(t, []string{plain}, Options{TLS: &tls.Config{}, TLSCAFile: file})
		if len(lines) != 1 || !strings.HasPrefix(lines[0], "redlock: Options.TLS: no node has a rediss:// URL") {
			t.Errorf("%q", lines)
		}
	}
	encrypted := strings.Replace(newTLSServer(t, "server", "no").url(), "redis", "rediss", 1)
	if lines := warningsOf(t, []string{withPassword(newServer(t, first).url()), encrypted}, Options{TLS: trusting(t, "ca.crt")}); len(lines) != 0 {
		t.Error(lines)
	}
}

func TestALockMayShareTheOptionTLSWithItsClient(t *testing.T) {
	t.Parallel()
	config := trusting(t, "ca.crt")
	client := secure(t, newTLSServer(t, "server", "no"), "rediss://localhost", Options{TLS: config})
	taken(t, client, "shared options", &Options{TLS: config})
}
