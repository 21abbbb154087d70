package redlock

// The code for Windows, on Linux. There, C:\folder\file is just the name of a file in the working directory, so it is found only if the
// path reaches the system unchanged.

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// asOnWindows lasts until the end of the test, which runs in an empty directory and must not be parallel.
func asOnWindows(t *testing.T) {
	t.Helper()
	withoutNodes(t)
	t.Setenv("REDLOCK_CONFIG", "") // It comes back after the test.
	os.Unsetenv("REDLOCK_CONFIG")
	before, err := os.Getwd()
	if err == nil {
		err = os.Chdir(t.TempDir())
	}
	if err != nil {
		t.Fatal(err)
	}
	pretendWindows.Store(true)
	t.Cleanup(func() {
		pretendWindows.Store(false)
		if err := os.Chdir(before); err != nil {
			t.Error(err)
		}
	})
}

// written returns the path of a new file.
func written(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	replace(t, path, []byte(text))
	return path
}

func TestWindowsPathsReachTheSystemUnchanged(t *testing.T) {
	only := newTLSServer(t, "server", "yes")
	only.ask(t, "CONFIG", "SET", "requirepass", "first")
	url := strings.Replace(only.url(), "redis", "rediss", 1)
	asOnWindows(t)
	for _, folder := range []string{`C:\Program Files\redlock\`, `d:/redlock/`, `\\server\share\`, `\\?\C:\redlock\`} {
		copied := func(name string) string { return written(t, folder+name, string(textOf(t, fileOf(t, name)))) }
		ca, cert, key := copied("ca.crt"), copied("client.crt"), copied("client.key")
		password := written(t, folder+"password", "first\r\n")
		t.Setenv("REDLOCK_CONFIG", written(t, folder+"redlock.conf", strings.Join([]string{
			"nodes = " + url, "credentials-file = " + password, "tls-ca = " + ca, "tls-cert = " + cert, `tls-key = "` + key + `"`,
		}, "\r\n")))
		works(t, openedFor(t, nil, &Options{NoRestartGuard: true}))
		works(t, openedFor(t, []string{url},
			&Options{NoRestartGuard: true, CredentialsFile: password, TLSCAFile: ca, TLSCertFile: cert, TLSKeyFile: key}))
	}
}

func TestWindowsSettingsNeedAbsolutePaths(t *testing.T) {
	const nodes = "nodes = redis://127.0.0.1:1\n"
	settings(t, nodes+`credentials-file = C:\password`)
	invalid(t, openError(nil, nil), "line 2: credentials-file: expected") // On Linux, that path is relative.
	asOnWindows(t)
	for _, path := range []string{`C:password`, `redlock\password`, `\password`} {
		t.Setenv("REDLOCK_CONFIG", written(t, `C:\redlock.conf`, nodes+"credentials-file = "+path))
		invalid(t, openError(nil, nil), `C:\redlock.conf: line 2: credentials-file: expected an absolute path`)
	}
}

func TestWindowsHasNoDefaultSettingsFile(t *testing.T) {
	nodes := "nodes = " + newServer(t).url()
	asOnWindows(t)
	invalid(t, openError(nil, nil), "or REDLOCK_CONFIG to the path of a settings file")
	written(t, `\etc/redlock.conf`, nodes)
	invalid(t, openError(nil, nil), "/etc/redlock.conf: not read on Windows")
	t.Setenv("REDLOCK_CONFIG", written(t, `C:\redlock.conf`, nodes))
	works(t, openedFor(t, nil, &Options{NoRestartGuard: true}))
}
