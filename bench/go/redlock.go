package main

import (
	"context"
	"os"

	"redlock"
)

// redlockPeer is our own package.
type redlockPeer struct {
	client *redlock.Client
}

func openRedlock(nodes []string) (*redlock.Client, error) {
	var urls []string
	for _, node := range nodes {
		urls = append(urls, "redis://"+node)
	}
	guard := "off"
	if os.Getenv("BENCH_GUARD") == "on" {
		guard = "on"
	}
	return redlock.Open(urls, &redlock.Options{TTL: ttl, Guard: guard, Mismatch: "ignore"})
}

func connectRedlock(nodes []string) (peer, error) {
	client, err := openRedlock(nodes)
	return redlockPeer{client}, err
}

func (p redlockPeer) close() {
	p.client.Close()
}

func (p redlockPeer) lock(resource string) lock {
	return &redlockLock{client: p.client, resource: resource}
}

type redlockLock struct {
	client   *redlock.Client
	resource string
	held     *redlock.Lock
}

func (l *redlockLock) acquire(ctx context.Context) (err error) {
	l.held, err = l.client.Lock(ctx, l.resource, nil)
	return err
}

func (l *redlockLock) release() error {
	return l.held.Unlock()
}
