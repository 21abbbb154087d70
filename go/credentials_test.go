package redlock

// Users and passwords: in URLs, from a function, from files.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const (
	appUser = "user app on >pa:ss@/ ~* &* +@all"
	first   = "requirepass first"
)

// problem returns what the only server has against a client, when that is known.
func problem(t *testing.T, client *Client) string {
	t.Helper()
	said := ""
	until(t, "a problem", func() bool {
		var why *Error
		_, err := client.TryLock("problem", nil)
		if !errors.Is(err, ErrNoQuorum) || !errors.As(err, &why) {
			t.Fatal(err)
		}
		said = why.Answers[0].Problem
		return said != "" && !strings.Contains(said, "no answer in time") && !strings.Contains(said, "not connected")
	})
	return said
}

func logIn(t *testing.T, only *server, password func(ctx context.Context, server string) (string, string, error)) *Client {
	t.Helper()
	return openedFor(t, []string{only.url()},
		&Options{NoRestartGuard: true, ReconnectMax: 200 * time.Millisecond, Credentials: password})
}

func TestAURLMayHaveAPassword(t *testing.T) {
	t.Parallel()
	only := newServer(t, appUser, first)
	url := func(user string) []string { return []string{strings.Replace(only.url(), "//", "//"+user+"@", 1)} }
	for _, user := range []string{"app:pa%3Ass%40%2F", ":first", "default:first"} {
		works(t, openedFor(t, url(user), &Options{NoRestartGuard: true}))
	}
	for _, urls := range [][]string{url(":wrong"), {only.url()}} {
		said := problem(t, openedFor(t, urls, &Options{NoRestartGuard: true}))
		if !strings.Contains(strings.ToLower(said), "password") && !strings.Contains(said, "AUTH") || strings.Contains(said, ":wrong") {
			t.Error(urls, said)
		}
	}
}

func TestAFunctionIsAskedForThePasswordOfEachServer(t *testing.T) {
	t.Parallel()
	servers := []*server{newServer(t, appUser), newServer(t, appUser), newServer(t, appUser)}
	known.Store("lock1.example", []string{"127.0.0.1"})
	urls := urlsOf(servers)
	urls[0] = strings.Replace(urls[0], "127.0.0.1", "lock1.example", 1)
	var asked sync.Map
	works(t, openedFor(t, urls, &Options{NoRestartGuard: true,
		Credentials: func(_ context.Context, server string) (string, string, error) {
			asked.Store("redis://"+server, true)
			return "app", "pa:ss@/", nil
		}}))
	until(t, "a question for each server", func() bool {
		for _, url := range urls {
			if _, ok := asked.Load(url); !ok {
				return false
			}
		}
		return true
	})
}

func TestAFunctionMayTakeLongerThanAConnection(t *testing.T) {
	t.Parallel()
	only := newServer(t, first)
	asked := int32(0)
	client := openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, ConnectTimeout: 200 * time.Millisecond,
		Credentials: func(context.Context, string) (string, string, error) {
			if atomic.AddInt32(&asked, 1) != 1 {
				t.Error("asked again before it has answered")
			}
			time.Sleep(time.Second)
			atomic.AddInt32(&asked, -1)
			return "", "first", nil
		}})
	works(t, client)
}

func TestAProblemOfTheFunctionIsToldUntilItIsOver(t *testing.T) {
	t.Parallel()
	only := newServer(t, first)
	type answer struct {
		user, password string
		err            error
	}
	var now atomic.Value
	client := logIn(t, only, func(context.Context, string) (string, string, error) {
		all, _ := now.Load().(answer)
		return all.user, all.password, all.err
	})
	for _, each := range []struct {
		answer
		want string
	}{
		{answer{err: errors.New("the vault is closed")}, "an error of type *errors.errorString"},
		{answer{password: "wrong"}, "WRONGPASS"},
		{answer{user: "unknown", password: "first"}, "WRONGPASS"},
		{answer{}, "password"},
		{answer{password: strings.Repeat("x", 200000)}, "password: too long"},
	} {
		now.Store(each.answer)
		until(t, each.want, func() bool { return strings.Contains(problem(t, client), each.want) })
	}
	now.Store(answer{password: "first"})
	works(t, client)
}

func TestAFunctionIsNotAskedForAServerThatIsDown(t *testing.T) {
	t.Parallel()
	only := newServer(t, first)
	only.kill()
	var password atomic.Value
	password.Store("old")
	client := logIn(t, only, func(context.Context, string) (string, string, error) {
		if password.Load() == "old" {
			t.Error("asked too early")
		}
		return "", password.Load().(string), nil
	})
	if said := problem(t, client); !strings.Contains(said, "refused") {
		t.Error(said)
	}
	password.Store("first")
	only.restart(t)
	works(t, client)
}

func TestAFunctionHearsOfTheEndOfItsClient(t *testing.T) {
	t.Parallel()
	only := newServer(t, first)
	asked, ended := make(chan struct{}, 1), make(chan error, 1)
	client := logIn(t, only, func(ctx context.Context, _ string) (string, string, error) {
		asked <- struct{}{}
		<-ctx.Done()
		ended <- ctx.Err()
		return "", "", ctx.Err()
	})
	<-asked
	client.Close()
	<-ended
}

// changes the password of all servers, and that of the client later.
func changes(t *testing.T, servers []*server, client *Client, change func()) {
	t.Helper()
	works(t, client)
	for _, each := range servers {
		each.ask(t, "CONFIG", "SET", "requirepass", "second")
		_, _ = each.say("CLIENT", "KILL", "TYPE", "normal") // It ends this connection, too.
	}
	err := error(nil)
	until(t, "a refusal", func() bool {
		lock, why := client.TryLock("changes", nil)
		if err = why; err == nil {
			_ = lock.Unlock()
		}
		return err != nil
	})
	if !errors.Is(err, ErrNoQuorum) || strings.Contains(fmt.Sprintf("%+v", err), "first") {
		t.Error(err)
	}
	change()
	works(t, client)
}

func TestThePasswordOfAFunctionMayChange(t *testing.T) {
	t.Parallel()
	only := newServer(t, first)
	var password atomic.Value
	password.Store("first")
	client := logIn(t, only, func(context.Context, string) (string, string, error) { return "", password.Load().(string), nil })
	changes(t, []*server{only}, client, func() { password.Store("second") })
}

func TestThePasswordsInFilesMayChange(t *testing.T) {
	t.Parallel()
	servers := []*server{newServer(t, first), newServer(t, first), newServer(t, first)}
	for _, many := range []int{1, 3} {
		askAll(t, servers, "CONFIG", "SET", "requirepass", "first")
		files := []string{}
		for i := 0; i < many; i++ {
			files = append(files, filepath.Join(t.TempDir(), "password"))
		}
		write := func(text string) {
			for _, file := range files {
				if err := os.WriteFile(file+".new", []byte(text), 0o600); err != nil {
					t.Error(err)
				}
				if err := os.Rename(file+".new", file); err != nil {
					t.Error(err)
				}
			}
		}
		write("default\nfirst\n")
		client := openedFor(t, urlsOf(servers),
			&Options{NoRestartGuard: true, ReconnectMax: 200 * time.Millisecond, CredentialsFile: strings.Join(files, "\n")})
		changes(t, servers, client, func() { write("second\r\n") })
	}
}

func TestThePathOfAPasswordFileMayBeRelative(t *testing.T) {
	only := newServer(t, first)
	file, err := os.CreateTemp(".", "password-*")
	if err != nil {
		t.Skip(err)
	}
	defer os.Remove(file.Name())
	if _, err := file.WriteString("first"); err != nil || file.Close() != nil {
		t.Fatal(err)
	}
	works(t, openedFor(t, []string{only.url()}, &Options{NoRestartGuard: true, CredentialsFile: filepath.Base(file.Name())}))
}
