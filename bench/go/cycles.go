package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// How long a worker may still wait for a lock after the last second measured.
const grace = 2 * time.Second

// cycle is one acquire and its release.
type cycle struct {
	start   time.Time
	acquire time.Duration
	whole   time.Duration
	err     error
}

// told is what a run writes. Its figures have the names, and the meaning, of those of redlock-bench.
type told struct {
	Versions   map[string]string  `json:"versions"`
	Errors     int                `json:"errors"`
	FirstError string             `json:"first_error"`
	Figures    map[string]float64 `json:"figures"`
	Slowest    []float64          `json:"slowest_us"` // Of the cycles that began in each interval.
}

// once acquires and releases. Its times count from start.
func once(ctx context.Context, lock lock, start time.Time) cycle {
	c := cycle{start: start}
	if err := lock.acquire(ctx); err != nil {
		c.err = fmt.Errorf("acquire: %w", err)
	} else {
		c.acquire = time.Since(c.start)
		if err := lock.release(); err != nil {
			c.err = fmt.Errorf("release: %w", err)
		}
	}
	c.whole = time.Since(c.start)
	return c
}

func work(ctx context.Context, lock lock, over *atomic.Bool) []cycle {
	var cycles []cycle
	for !over.Load() && ctx.Err() == nil {
		c := once(ctx, lock, time.Now())
		cycles = append(cycles, c)
		if c.err != nil {
			// A worker that fails at once must not do nothing else.
			time.Sleep(time.Millisecond)
		}
	}
	return cycles
}

// clientCPU is what this process has used so far, on all processors.
func clientCPU() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		return 0
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// memoryMiB is what this process has in memory, as nodejs/cycles.js tells it.
func memoryMiB() float64 {
	var all, resident int
	sizes, err := os.ReadFile("/proc/self/statm")
	if err == nil {
		_, err = fmt.Sscan(string(sizes), &all, &resident)
	}
	if err != nil {
		return 0
	}
	return float64(resident*os.Getpagesize()) / (1 << 20)
}

// locksOf returns a lock for each of a client's workers.
func locksOf(peer peer, p plan) []lock {
	resource := func(i int) string {
		// New names in each run: nothing left of another one is in the way.
		return fmt.Sprintf("bench:%s:%d:%d", p.peer, os.Getpid(), i)
	}
	var locks []lock
	for i := range p.concurrency {
		if feature.rivals == oneName {
			i = 0
		}
		locks = append(locks, peer.lock(resource(i)))
	}
	if feature.rivals == oneName {
		locks = append(locks, peer.lock(resource(0)))
	}
	return locks
}

// measure runs the plan to its end. All workers have ended when it returns.
func measure(p plan) (*told, error) {
	var locks []lock
	clients := 1
	if feature.rivals == twoClients {
		clients = 2
	}
	for range clients {
		peer, err := kinds[p.peer](p.nodes)
		if err != nil {
			return nil, err
		}
		defer peer.close()
		locks = append(locks, locksOf(peer, p)...)
	}
	// Not by a deadline: there are libraries that would shorten their leases to it.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var over atomic.Bool
	var running sync.WaitGroup
	cycles := make([][]cycle, len(locks))
	for i, lock := range locks {
		running.Go(func() { cycles[i] = work(ctx, lock, &over) })
	}
	time.Sleep(p.warmup)
	cpu, begin := clientCPU(), time.Now()
	if p.interval > 0 {
		fmt.Println("begin")
	}
	time.Sleep(p.measured)
	cpu, end := clientCPU()-cpu, time.Now()
	over.Store(true)
	time.AfterFunc(grace, cancel)
	running.Wait()
	return tell(p, slices.Concat(cycles...), begin, end, cpu), nil
}

// measureAtRate starts cycles on a fixed schedule, and times each from when it was due.
func measureAtRate(p plan) (*told, error) {
	peer, err := kinds[p.peer](p.nodes)
	if err != nil {
		return nil, err
	}
	defer peer.close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	schedule := func(phase string, length time.Duration) *told {
		var running sync.WaitGroup
		cycles := make([]cycle, int(length.Seconds()*float64(p.rate)))
		cpu, begin := clientCPU(), time.Now()
		for i := range cycles {
			lock := peer.lock(fmt.Sprintf("bench:%s:%d:%d", phase, os.Getpid(), i))
			due := begin.Add(time.Duration(i+1) * time.Second / time.Duration(p.rate))
			time.Sleep(time.Until(due))
			running.Go(func() { cycles[i] = once(ctx, lock, due) })
		}
		defer time.AfterFunc(grace, cancel).Stop()
		running.Wait()
		return tell(p, cycles, begin, time.Now(), clientCPU()-cpu)
	}
	schedule("warmup", p.warmup)
	fmt.Println("begin")
	fmt.Scanln() // As driver_wait() of c/driver_protocol.h.
	return schedule("measured", p.measured), nil
}

func us(took time.Duration) float64 {
	return float64(took.Nanoseconds()) / 1e3
}

// tell counts what ended between begin and end, whenever it began.
func tell(p plan, cycles []cycle, begin, end time.Time, cpu time.Duration) *told {
	t := &told{Versions: versions(), Figures: map[string]float64{}}
	var acquire []time.Duration
	if p.interval > 0 {
		t.Slowest = make([]float64, p.measured/p.interval)
	}
	for _, c := range cycles {
		// Cycles that failed kept their worker as long as others.
		if at := c.start.Sub(begin); at >= 0 && p.interval > 0 && int(at/p.interval) < len(t.Slowest) {
			t.Slowest[at/p.interval] = max(t.Slowest[at/p.interval], us(c.whole))
		}
		if done := c.start.Add(c.whole); done.Before(begin) || done.After(end) {
			continue
		}
		if c.err == nil {
			acquire = append(acquire, c.acquire)
		} else if t.Errors++; t.Errors == 1 {
			t.FirstError = c.err.Error()
		}
	}
	if count := len(acquire); count > 0 {
		slices.Sort(acquire)
		t.Figures["acquire_p50_us"] = us(acquire[(count-1)/2])
		t.Figures["acquire_p99_us"] = us(acquire[(count-1)*99/100])
		t.Figures["cycles_per_s"] = float64(count) / end.Sub(begin).Seconds()
		t.Figures["client_cpu_us_per_cycle"] = us(cpu) / float64(count)
		t.Figures["rss_mib"] = memoryMiB()
	}
	return t
}

// versions are of the Go toolchain and of the libraries that have to do with locks.
func versions() map[string]string {
	all := map[string]string{"go": runtime.Version()}
	if built, ok := debug.ReadBuildInfo(); ok {
		for _, each := range built.Deps {
			if strings.Contains(each.Path, "redis") || strings.Contains(each.Path, "redsync") {
				all[each.Path] = each.Version
			}
		}
	}
	return all
}
