package redlock

// Setup and helpers for all tests.

import (
	"context"
	"errors"
	"flag"
	"log"
	"net"
	"os"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	// Tests must not use this machine's settings, servers or name servers.
	os.Setenv("REDLOCK_CONFIG", os.DevNull)
	os.Unsetenv("REDLOCK_NODES")
	net.DefaultResolver = resolver
	_ = flag.Set("test.parallel", "8") // The tests spend most of their time waiting.

	if err := startSharedServers(); err != nil {
		log.Fatal("cannot start redis-server or valkey-server: ", err)
	}
	code := m.Run()
	for _, each := range sharedServers {
		each.remove()
	}
	_ = os.RemoveAll(certificates.folder)
	os.Exit(code)
}

// until waits for a condition, and fails the test after 30 seconds.
func until(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timed out waiting for:", what)
		}
	}
}

// openedFor returns a client that is closed after the test. Its timeouts are long unless options sets them,
// because all processors may be busy.
func openedFor(t *testing.T, urls []string, options *Options) *Client {
	t.Helper()
	patient := Options{}
	if options != nil {
		patient = *options
	}
	if patient.NodeTimeout == 0 {
		patient.NodeTimeout = 10 * time.Second
	}
	if patient.ConnectTimeout == 0 {
		patient.ConnectTimeout = 10 * time.Second
	}
	client, err := Open(urls, &patient)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// connected returns a client of the cluster.
func connected(t *testing.T) *Client {
	t.Helper()
	return openedFor(t, urlsOfCluster(t), nil)
}

// works checks that a lock can be acquired, extended and released.
func works(t *testing.T, client *Client) {
	t.Helper()
	lock := taken(t, client, "works", nil)
	if err := lock.Extend(); err != nil {
		t.Error(err)
	}
	if err := lock.Unlock(); err != nil {
		t.Error(err)
	}
}

func isFree(t *testing.T, client *Client, resource string) bool {
	t.Helper()
	lock, err := client.TryLock(resource, nil)
	if err == nil {
		err = lock.Unlock()
	}
	if err != nil && !errors.Is(err, ErrHeld) {
		t.Error(err)
	}
	return err == nil
}

// within returns a context with a timeout.
func within(t *testing.T, limit time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(cancel)
	return ctx
}
