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

// One lease in so many is extended before it ends.
const extendEach = 8

// journal is for the judge of the soak: see worker.c there.
type journal struct {
	file     *os.File
	resource string
}

func (j journal) say(word, details string) {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		panic(err)
	}
	fmt.Fprintln(j.file, now.Nano()/1000, word, 0, j.resource, details)
}

// until is the end of the lease by the clock of the journal, which goes on while the machine sleeps.
func until(mutex *redsync.Mutex) string {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		panic(err)
	}
	return fmt.Sprintf("until=%d nodes=0", (now.Nano()+int64(time.Until(mutex.Until())))/1000)
}

// runInterop takes one lock with redsync, as it comes, beside others that want it, until TERM.
// Its words are RESOURCE TTL_MS HOLD_MS THINK_MS LOG HOST:PORT...
func runInterop(words []string) error {
	var length [3]time.Duration
	for i, word := range words[1:4] {
		number, err := strconv.Atoi(word)
		if err != nil {
			return err
		}
		length[i] = time.Duration(number) * time.Millisecond
	}
	ttl, hold, think := length[0], length[1], length[2]
	file, err := os.Create(words[4])
	if err != nil {
		return err
	}
	log := journal{file, words[0]}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	mutex := connect(words[5:]).sync.NewMutex(words[0], redsync.WithExpiry(ttl))
	for count := 1; ctx.Err() == nil; count++ {
		log.say("try", "wait=-1")
		// It gives up after so many tries, and starts over.
		for ctx.Err() == nil && mutex.LockContext(ctx) != nil {
		}
		if ctx.Err() != nil {
			log.say("ended", "status=TERM")
			break
		}
		log.say("won", until(mutex)+" fence=0 attempts=1 way=redsync")
		time.Sleep(hold)
		if count%extendEach == 0 {
			if ok, _ := mutex.Extend(); ok {
				log.say("held", until(mutex))
			}
		}
		log.say("release", "")
		// One node may fail while a quorum does not; what stays there dies by itself.
		_, _ = mutex.Unlock()
		time.Sleep(time.Duration(rand.Int64N(int64(think) + 1)))
	}
	log.say("bye", "")
	return nil
}
