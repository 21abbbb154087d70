package main

import (
	"context"
	"maps"
	"slices"
	"time"
)

const ttl = 30 * time.Second

// peer is another library, connected.
type peer interface {
	// lock makes a worker's own handle on a resource.
	lock(resource string) lock
	close()
}

type lock interface {
	// acquire waits, in the library's own way, until the lock is granted or ctx ends.
	acquire(ctx context.Context) error
	release() error
}

// kinds are the libraries, and how each is connected to its nodes.
var kinds = map[string]func(nodes []string) (peer, error){
	"redlock": connectRedlock,
	"redsync": redsyncWith(false),
	// Decides at the quorum, not at the last reply.
	"redsync-failfast": redsyncWith(true),
	"rueidislock":      connectRueidislock,
}

func kindNames() []string {
	return slices.Sorted(maps.Keys(kinds))
}
