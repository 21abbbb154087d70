package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/go-redsync/redsync/v4"
	"golang.org/x/sys/unix"
)

// One in this many leases is extended before its release.
const extendEach = 8

// journal writes events for the soak test's judge, in the format of test/soak/worker.c.
type journal struct {
	file     *os.File
	resource string
}

func (j journal) write(word, details string) {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		panic(err)
	}
	fmt.Fprintln(j.file, now.Nano()/1000, word, 0, j.resource, details)
}

// until formats the lease's expiry time on the journal's clock, which includes suspensions.
func until(mutex *redsync.Mutex) string {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		panic(err)
	}
	return fmt.Sprintf("until=%d nodes=0", (now.Nano()+int64(time.Until(mutex.Until())))/1000)
}

// runInterop competes for one lock using redsync's default settings, until SIGTERM. Its arguments
// are RESOURCE TTL_MS HOLD_MS THINK_MS LOG HOST:PORT...
func runInterop(args []string) error {
	var length [3]time.Duration
	for i, word := range args[1:4] {
		number, err := strconv.Atoi(word)
		if err != nil {
			return err
		}
		length[i] = time.Duration(number) * time.Millisecond
	}
	ttl, hold, think := length[0], length[1], length[2]
	file, err := os.Create(args[4])
	if err != nil {
		return err
	}
	log := journal{file, args[0]}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	mutex := connect(args[5:]).sync.NewMutex(args[0], redsync.WithExpiry(ttl))
	for count := 1; ctx.Err() == nil; count++ {
		log.write("try", "wait=-1")
		// redsync gives up after a fixed number of attempts, so start over.
		for ctx.Err() == nil && mutex.LockContext(ctx) != nil {
		}
		if ctx.Err() != nil {
			log.write("ended", "status=TERM")
			break
		}
		log.write("won", until(mutex)+" fence=0 attempts=1 way=redsync")
		time.Sleep(hold)
		if count%extendEach == 0 {
			if ok, _ := mutex.Extend(); ok {
				log.write("held", until(mutex))
			}
		}
		log.write("release", "")
		// Ignore errors: a minority of the nodes may fail, and the keys left there expire.
		_, _ = mutex.Unlock()
		time.Sleep(time.Duration(rand.Int64N(int64(think) + 1)))
	}
	log.write("bye", "")
	return nil
}
