//go:build etcd

package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// The client would otherwise wait forever for a cluster that is down.
const etcdPatience = 10 * time.Second

func init() {
	kinds["etcd"] = connectEtcd
}

// etcdPeer has one session for all its locks, so that no acquire pays for a lease. Locks of one
// session do not exclude each other: each worker needs a resource of its own.
type etcdPeer struct {
	session *concurrency.Session
}

func connectEtcd(nodes []string) (peer, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: nodes})
	if err != nil {
		return nil, err
	}
	giveUp := time.AfterFunc(etcdPatience, func() { client.Close() })
	defer giveUp.Stop()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(ttl.Seconds())))
	if err != nil {
		client.Close()
		return nil, fmt.Errorf("etcd grants no lease: %w", err)
	}
	return etcdPeer{session}, nil
}

func (p etcdPeer) close() {
	p.session.Close()
	p.session.Client().Close()
}

func (p etcdPeer) lock(resource string) lock {
	return etcdLock{concurrency.NewMutex(p.session, resource)}
}

type etcdLock struct {
	mutex *concurrency.Mutex
}

func (l etcdLock) acquire(ctx context.Context) error {
	return l.mutex.Lock(ctx)
}

func (l etcdLock) release() error {
	ctx, cancel := context.WithTimeout(context.Background(), etcdPatience)
	defer cancel()
	return l.mutex.Unlock(ctx)
}
