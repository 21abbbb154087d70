package redlock

// What a client takes from its surroundings: Go's resolver, the settings, the program's arguments.

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNamesAreLookedUp(t *testing.T) {
	t.Parallel()
	only := newServer(t)
	open := func(name string) *Client {
		url := strings.Replace(only.url(), "127.0.0.1", name, 1)
		return openedFor(t, []string{url}, &Options{NoRestartGuard: true, ReconnectMax: 200 * time.Millisecond})
	}
	known.Store("one.example", []string{"127.0.0.1"})
	known.Store("two.example", []string{"127.0.0.2", "127.0.0.1"}) // There is nothing at the first one.
	works(t, open("one.example"))
	works(t, open("two.example"))
	later := open("later.example")
	if said := problem(t, later); !strings.Contains(said, "no such host") && !strings.Contains(said, "unknown") {
		t.Error(said)
	}
	known.Store("later.example", []string{"127.0.0.1"})
	works(t, later)
}

func TestAnEmptySliceSelectsTheServersOfTheMachine(t *testing.T) {
	t.Parallel()
	works(t, openedFor(t, []string{}, nil))
}

// settings writes a file, and has programs read it.
func settings(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "redlock.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("REDLOCK_CONFIG", file)
	return file
}

func withoutNodes(t *testing.T) {
	t.Helper()
	t.Setenv("REDLOCK_NODES", "") // It comes back after the test.
	os.Unsetenv("REDLOCK_NODES")
}

func TestAProgramMayHaveNoArguments(t *testing.T) {
	defer func(all []string) { os.Args = all }(os.Args)
	os.Args = nil // As in a library for programs in C.
	openedFor(t, []string{"unix:///unused"}, nil)
}
