package redlock

// The address of a Sentinel is recognised as one, and the error says what to list instead.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestThoseWhoListASentinelGetDirections(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	script := fmt.Sprintf("#!/bin/sh\nexec '%s' \"$1\" --sentinel\n", s.program)
	s.program = filepath.Join(s.folder, "sentinel")
	if err := os.WriteFile(s.program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	s.restart(t)

	_, err := openedFor(t, []string{s.url()}, nil).TryLock("job", nil)
	const directions = "is a Sentinel, which keeps no locks. Next: list masters that share nothing"
	if !errors.Is(err, ErrNoQuorum) || !strings.Contains(err.Error(), directions) {
		t.Error(err)
	}
}
