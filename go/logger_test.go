package redlock

// The option Logger, with the warnings of waits for servers.

import (
	"context"
	"io"
	"log"
	"regexp"
	"sync"
	"testing"
	"time"
)

// logged is the output of a logger. If blocked is not nil, Write does not return until it is closed.
type logged struct {
	guard   sync.Mutex
	lines   []string
	blocked chan struct{}
}

func (l *logged) Write(line []byte) (int, error) {
	l.guard.Lock()
	l.lines = append(l.lines, string(line))
	l.guard.Unlock()
	if l.blocked != nil {
		<-l.blocked
	}
	return len(line), nil
}

// with returns the lines that match the pattern.
func (l *logged) with(pattern string) (lines []string) {
	l.guard.Lock()
	defer l.guard.Unlock()
	for _, line := range l.lines {
		if regexp.MustCompile(pattern).MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

func (l *logged) await(t *testing.T, pattern string) {
	t.Helper()
	until(t, "a line in the log with "+pattern, func() bool { return len(l.with(pattern)) > 0 })
}

func (l *logged) logger() *log.Logger { return log.New(l, "", 0) }

// beginWait has a lock wait until the client is closed.
func beginWait(client *Client, options *Options, names ...string) {
	go func() { _, _ = client.LockAll(context.Background(), names, options) }()
}

// Other tests may write to the standard logger meanwhile, but not about these locks.
func TestLoggerRedirectsOrSilencesWarnings(t *testing.T) {
	t.Parallel()
	var standard, own logged
	defer log.SetOutput(log.Writer())
	log.SetOutput(&standard)
	urls := []string{newServer(t).url()}
	beginWait(openedFor(t, urls, nil), nil, "startup: default")
	beginWait(openedFor(t, urls, &Options{Logger: own.logger()}), nil, "startup: redirected\n%d")
	beginWait(openedFor(t, urls, &Options{Logger: log.New(io.Discard, "", 0)}), nil, "startup: silenced")
	var reasons logged
	beginWait(openedFor(t, urls, nil), &Options{OnWaiting: func(why error) { reasons.logger().Print(why) }}, "startup: told")

	standard.await(t, `redlock: lock "startup: default.*votes in`)
	own.await(t, `^redlock: lock "startup: redirected\\n%d".*votes in`)
	until(t, "further reports", func() bool { return len(reasons.with("votes in")) >= 4 })
	if lines := append(standard.with("startup: .*votes in"), own.with("votes in")...); len(lines) != 2 {
		t.Error(lines)
	}
}

func TestABlockedLoggerStallsNeitherLocksNorClose(t *testing.T) {
	t.Parallel()
	output := logged{blocked: make(chan struct{})}
	only := newServer(t)
	only.kill()
	client := openedFor(t, []string{"unix://" + only.socket},
		&Options{Logger: output.logger(), Guard: "durable", ReconnectMax: 100 * time.Millisecond})
	acquired := make(chan error, 1)
	go func(ctx context.Context) {
		acquired <- client.Do(ctx, "blocked", nil, func(_ context.Context, lock *Lock) error { return lock.Extend() })
	}(within(t, time.Minute))
	output.await(t, "blocked")
	warnings := client.engine.warnings
	client.engine.ask(func() { // More than the queue has room for.
		for i := 0; i < 2*warningsMax; i++ {
			warnings.nextOther = 0
			warnings.handle(errorOf(ErrNoQuorum), 0)
		}
	})
	only.restart(t)
	if err := <-acquired; err != nil {
		t.Error(err)
	}
	client.Close()
	close(output.blocked)
	<-warnings.written
	if lines := output.with(""); len(lines) != 1+warningsMax {
		t.Error(lines)
	}
}

func TestLoggerIsNoOptionOfALock(t *testing.T) {
	t.Parallel()
	_, err := connected(t).TryLock("logger", &Options{Logger: log.Default()})
	refused(t, "Logger", "a logger", err)
}
