package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"redlock"
)

// Leases that are renewed while other goroutines keep all processors busy.

const (
	busyProcessors = 2
	busyLeases     = 5
)

// keepBusy never blocks, so only preemption takes its processor away.
func keepBusy(allocate bool, over *atomic.Bool) {
	var recent [64][]byte
	for state := uint64(1); !over.Load(); {
		for range 1000 {
			state = state*6364136223846793005 + 1
		}
		if slot := state >> 58; allocate {
			recent[slot] = make([]byte, 1024+slot)
		}
	}
	runtime.KeepAlive(&recent)
}

// renewBesideBusy counts a lease that was lost as at risk, too.
func renewBesideBusy(p plan) (*told, error) {
	runtime.GOMAXPROCS(busyProcessors)
	client, err := openRedlock(p.nodes)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, options := context.Background(), &redlock.Options{TTL: p.lease, Renew: true}
	held := map[*redlock.Lock]context.Context{}
	for i := range busyLeases {
		lock, err := client.Lock(ctx, fmt.Sprintf("bench:busy:%d:%d", os.Getpid(), i), options)
		if err != nil {
			return nil, err
		}
		held[lock] = lock.Context(ctx)
	}
	var over atomic.Bool
	var running sync.WaitGroup
	for range p.busy {
		running.Go(func() { keepBusy(p.allocate, &over) })
	}
	time.Sleep(p.measured)
	over.Store(true)
	running.Wait()
	figures := map[string]float64{"leases": busyLeases, "at_risk": 0, "lost": 0}
	for lock, work := range held {
		lost := !lock.Held()
		if lost {
			figures["lost"]++
		}
		if lost || work.Err() != nil {
			figures["at_risk"]++
		}
	}
	return &told{Versions: versions(), Figures: figures}, nil
}
