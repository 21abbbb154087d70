package main

import (
	"context"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

type rueidislockPeer struct {
	locker rueidislock.Locker
}

// It is for one deployment: of the nodes only the first is used, with the options that its README
// has for that.
func connectRueidislock(nodes []string) (peer, error) {
	locker, err := rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption:   rueidis.ClientOption{InitAddress: nodes[:1]},
		KeyMajority:    1,
		KeyValidity:    ttl,
		TryNextAfter:   ttl, // After a slower try it would wait for ever: there is no next node.
		NoLoopTracking: true,
	})
	if err != nil {
		return nil, err
	}
	return &rueidislockPeer{locker}, nil
}

func (p *rueidislockPeer) close() {
	p.locker.Close()
}

func (p *rueidislockPeer) lock(resource string) lock {
	return &rueidislockLock{locker: p.locker, resource: resource}
}

type rueidislockLock struct {
	locker   rueidislock.Locker
	resource string
	giveBack context.CancelFunc
}

func (l *rueidislockLock) acquire(ctx context.Context) error {
	_, giveBack, err := l.locker.WithContext(ctx, l.resource)
	l.giveBack = giveBack
	return err
}

// It returns when all keys are given back, and has no way to tell that one was not.
func (l *rueidislockLock) release() error {
	l.giveBack()
	return nil
}
