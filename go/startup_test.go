package redlock

// The startup delay: servers that have run for long have none, and the log explains that of others.

import (
	"context"
	"errors"
	"io"
	"log"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// The time left, that it happens once, and a remedy without the redlock command.
const explanation = `votes in \d+ s.* once .*max-ttl`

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

func TestUnusedServersThatHaveRunForMaxTTLGrantTheFirstTry(t *testing.T) {
	t.Parallel()
	servers := []*server{newServer(t), newServer(t), newServer(t), newServer(t)}
	uptime := regexp.MustCompile(`uptime_in_seconds:(\d+)`)
	until(t, "the age of the youngest server", func() bool {
		seconds, _ := strconv.Atoi(uptime.FindStringSubmatch(servers[3].ask(t, "INFO", "server"))[1])
		return seconds >= 4
	})
	for _, list := range [][]*server{servers[:1], servers[1:]} {
		client := openedFor(t, urlsOf(list), &Options{TTL: 2 * time.Second, MaxTTL: 2 * time.Second})
		if _, err := client.TryLock("first", nil); err != nil {
			t.Error(len(list), "servers:", err)
		}
	}
}

// Other tests may write to the standard logger meanwhile, but not about these locks.
func TestTheStartupDelayIsLoggedOnceUnlessTheProgramSaysOtherwise(t *testing.T) {
	t.Parallel()
	var standard, own logged
	defer log.SetOutput(log.Writer())
	log.SetOutput(&standard)
	urls := []string{newServer(t).url()}
	plain := openedFor(t, urls, nil)
	beginWait(plain, nil, "startup: default 1")
	beginWait(plain, nil, "startup: default 2")
	beginWait(openedFor(t, urls, &Options{Logger: own.logger()}), nil, "startup: redirected\n%d")
	beginWait(openedFor(t, urls, &Options{Logger: log.New(io.Discard, "", 0)}), nil, "startup: silenced")
	var reasons logged
	beginWait(openedFor(t, urls, nil), &Options{OnWaiting: func(why error) { reasons.logger().Print(why) }}, "startup: told")

	standard.await(t, `redlock: lock "startup: default.*`+explanation)
	own.await(t, `^redlock: lock "startup: redirected\\n%d".*`+explanation)
	until(t, "further reports", func() bool { return len(reasons.with("votes in")) >= 4 })
	if lines := append(standard.with("startup: .*votes in"), own.with("votes in")...); len(lines) != 2 {
		t.Error(lines)
	}
}

func TestTheStartupDelayIsExplainedForEachKindOfLock(t *testing.T) {
	t.Parallel()
	urls := []string{newServer(t).url()}
	var output logged
	kinds := map[string]*Options{"plain": nil, "permit": {Permits: 2}, "reader": {Shared: true}, "one two": nil}
	for names, options := range kinds {
		client := openedFor(t, urls, &Options{Logger: output.logger()})
		_, tried := client.TryLock(names, options)
		_, waited := client.LockAll(within(t, 200*time.Millisecond), strings.Fields(names), options)
		for _, err := range []error{tried, waited} {
			if !errors.Is(err, ErrNoQuorum) || !regexp.MustCompile(explanation).MatchString(err.Error()) {
				t.Error(names, err)
			}
		}
		beginWait(client, options, strings.Fields(names)...)
	}
	for names := range kinds {
		output.await(t, `lock "`+strings.Fields(names)[0]+".*"+explanation)
	}
}

func TestTheWarningOfAnOutageDoesNotHideTheStartupDelay(t *testing.T) {
	t.Parallel()
	var output logged
	only := newServer(t)
	only.kill()
	beginWait(openedFor(t, []string{"unix://" + only.address}, &Options{Logger: output.logger(), ReconnectMax: 100 * time.Millisecond}), nil, "late")
	output.await(t, "unreachable")
	only.restart(t)
	output.await(t, "votes in")
}

func TestAWaitForAnotherClientIsNotLogged(t *testing.T) {
	t.Parallel()
	var output logged
	taken(t, connected(t), "not logged", &Options{TTL: time.Minute})
	client := openedFor(t, urlsOfCluster(t), &Options{Logger: output.logger()})
	_, _ = client.TryLock("not logged", nil) // It is connected after this.
	_, err := client.Lock(within(t, 3500*time.Millisecond), "not logged", nil)
	client.Close()
	if !errors.Is(err, context.DeadlineExceeded) || len(output.with("held")) > 0 {
		t.Error(err, output.with(""))
	}
}

func TestABlockedLoggerStallsNeitherLocksNorClose(t *testing.T) {
	t.Parallel()
	output := logged{blocked: make(chan struct{})}
	only := newServer(t)
	only.kill()
	client := openedFor(t, []string{"unix://" + only.address},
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
			warnings.hear(errorOf(ErrNoQuorum), 0)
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
