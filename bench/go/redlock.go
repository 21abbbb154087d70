package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"redlock"
)

// features are what a cycle of our own package uses. Each is a number, as in the other drivers.
type features struct {
	ttlMs, nameBytes, fixed, fence, shared, permits, extraNames, step, rivals int
}

const (
	peekStep, extendStep = 1, 2
	oneName, twoClients  = 1, 2
)

var (
	plain   = features{ttlMs: int(ttl.Milliseconds())}
	feature features
)

func (f *features) define() {
	flag.IntVar(&f.ttlMs, "ttl_ms", plain.ttlMs, "redlock: the TTL")
	flag.IntVar(&f.nameBytes, "name_bytes", 0, "redlock: pad each name to this length")
	flag.IntVar(&f.fixed, "fixed", 0, "redlock: 1: do not renew the lease")
	flag.IntVar(&f.fence, "fence", 0, "redlock: 1: a fenced lock")
	flag.IntVar(&f.shared, "shared", 0, "redlock: 1: a reader")
	flag.IntVar(&f.permits, "permits", 0, "redlock: a semaphore with so many permits")
	flag.IntVar(&f.extraNames, "extra_names", 0, "redlock: further names of each lock")
	flag.IntVar(&f.step, "step", 0, "redlock: a cycle is 1: a peek; 2: an extend")
	flag.IntVar(&f.rivals, "rivals", 0, "redlock: 1: all, and one more, want one name; "+
		"2: a second client wants the same names")
}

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
	lease := time.Duration(feature.ttlMs) * time.Millisecond
	return redlock.Open(urls, &redlock.Options{TTL: lease, Guard: guard, Mismatch: "ignore"})
}

func connectRedlock(nodes []string) (peer, error) {
	client, err := openRedlock(nodes)
	return redlockPeer{client}, err
}

func (p redlockPeer) close() {
	p.client.Close()
}

func (p redlockPeer) lock(resource string) lock {
	resource += strings.Repeat("x", max(0, feature.nameBytes-len(resource)))
	l := &redlockLock{client: p.client, names: []string{resource}}
	for i := range feature.extraNames {
		l.names = append(l.names, fmt.Sprintf("%s:%d", resource, i+1))
	}
	l.options = redlock.Options{
		Renew: feature.fixed == 0, Fence: feature.fence != 0, Shared: feature.shared != 0,
		Permits: feature.permits,
	}
	return l
}

type redlockLock struct {
	client  *redlock.Client
	names   []string
	options redlock.Options
	held    *redlock.Lock
}

// With -step, acquire is the whole cycle. The lock to extend is acquired in the warm-up.
func (l *redlockLock) acquire(ctx context.Context) (err error) {
	switch {
	case feature.step == peekStep:
		_, err = l.client.Peek(ctx, l.names[0])
	case feature.step == extendStep && l.held != nil:
		err = l.held.Extend()
	default:
		l.held, err = l.client.LockAll(ctx, l.names, &l.options)
	}
	return err
}

func (l *redlockLock) release() error {
	if feature.step != 0 {
		return nil
	}
	return l.held.Unlock()
}
