package redlock

// SetNodes: its context, its goroutines, and the lists in an Error.

import (
	"context"
	"errors"
	"os"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
)

func changing(t *testing.T, urls []string) *Client {
	t.Helper()
	return openedFor(t, urls, &Options{NodeTimeout: 5 * time.Second, ReconnectMax: 100 * time.Millisecond, NoRestartGuard: true})
}

func serversFor(t *testing.T, many int) []*server {
	t.Helper()
	servers := []*server{}
	for len(servers) < many {
		servers = append(servers, newServer(t))
	}
	return servers
}

func lists(before, after []*server) []string {
	return append(append(urlsOf(before), "|"), urlsOf(after)...)
}

func setNodes(t *testing.T, client *Client, urls []string) {
	t.Helper()
	if err := client.SetNodes(within(t, 30*time.Second), urls); err != nil {
		t.Fatal(err)
	}
}

func TestAChangeGoesOnAfterItsContextHasEnded(t *testing.T) {
	t.Parallel()
	servers := serversFor(t, 2)
	first, second := servers[:1], servers[1:]
	second[0].kill()
	client := changing(t, urlsOf(first))
	canceled := func() context.Context {
		ctx, cancel := context.WithCancel(context.Background())
		time.AfterFunc(50*time.Millisecond, cancel)
		return ctx
	}
	for want, next := range map[error]func() context.Context{
		context.Canceled:         canceled,
		context.DeadlineExceeded: func() context.Context { return within(t, 50*time.Millisecond) },
	} {
		until(t, "the reason", func() bool {
			err := client.SetNodes(next(), lists(first, second))
			if !errors.Is(err, want) {
				t.Fatal(want, "is not in", err)
			}
			return strings.Contains(err.Error(), strings.TrimPrefix(second[0].url(), "redis://")+": unreachable")
		})
	}
	over := canceled()
	<-over.Done()
	if err := client.SetNodes(over, urlsOf(first)); !errors.Is(err, context.Canceled) {
		t.Error("after the end of its context:", err)
	}
	works(t, client)
	second[0].restart(t)
	until(t, "the second server", func() bool {
		lock := taken(t, client, "later", nil)
		defer func() { _ = lock.Unlock() }()
		return count(t, second, "later") == 1
	})
}

func TestAnErrorTellsHowManyServersOfEachListHaveAgreed(t *testing.T) {
	t.Parallel()
	servers := serversFor(t, 4)
	changes := make(chan error, 10)
	openedFor(t, lists(servers[:3], servers[3:]), &Options{NoRestartGuard: true, OnQuorum: func(why error) { changes <- why }})
	if why := <-changes; why != nil {
		t.Error("at first:", why)
	}
	servers[0].kill()
	servers[1].kill()
	var why *Error
	want := []ServerList{{Servers: 3, Needed: 2, Agreed: 1}, {Servers: 1, Needed: 1, Agreed: 1}}
	if err := <-changes; !errors.As(err, &why) || len(why.Answers) != 4 || !reflect.DeepEqual(why.Lists, want) {
		t.Errorf("%+v", why)
	}
}

func TestSetNodesLeavesNoGoroutine(t *testing.T) {
	servers := serversFor(t, 2)
	t.Setenv("REDLOCK_NODES", servers[0].url())
	client := changing(t, nil)
	lock := taken(t, client, "settings", &Options{Renew: true})
	before := 0
	for i := 0; i < 20; i++ {
		os.Setenv("REDLOCK_NODES", servers[0].url()+" | "+servers[1].url())
		setNodes(t, client, nil)
		if err := lock.Extend(); err != nil || count(t, servers, "settings") != 2 {
			t.Fatal("on both:", err)
		}
		if before == 0 {
			before = runtime.NumGoroutine()
		}
		os.Setenv("REDLOCK_NODES", servers[0].url())
		setNodes(t, client, []string{})
	}
	until(t, "the end of all goroutines", func() bool { return runtime.NumGoroutine() <= before })
}
