package redlock

// Options.Credentials, which runs in a goroutine of its own and has a context.

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const first = "requirepass first"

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

func TestAnErrorOfTheFunctionIsNamedByItsType(t *testing.T) {
	t.Parallel()
	says(t, logIn(t, newServer(t, first), func(context.Context, string) (string, string, error) {
		return "", "", errors.New("the vault is closed")
	}), "an error of type *errors.errorString")
}

func TestAPasswordHasToFitIntoTheMemoryOfTheLibrary(t *testing.T) {
	t.Parallel()
	says(t, logIn(t, newServer(t, first), func(context.Context, string) (string, string, error) {
		return "", strings.Repeat("x", 200000), nil
	}), "password: too long")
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
