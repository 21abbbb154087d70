// A client of the chaos in Go, with the habits of client.c. worker.c says what its journal means.
//
//	chaos_client_go --habits FILE --log FILE [--store SOCKET] --prefix P --seed N --max-ttl MS [--pauses] URL...
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"redlock"
)

const (
	beat       = 20 * time.Millisecond
	staleOneIn = 8
)

var (
	prefix     = flag.String("prefix", "", "of the names of all resources")
	seed       = flag.Int64("seed", 0, "of what is drawn by lot")
	leaving, _ = signal.NotifyContext(context.Background(), syscall.SIGTERM)
	client     *redlock.Client
)

func ms(number int) time.Duration { return time.Duration(number) * time.Millisecond }

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// worker has a habit of workloads.json.
type worker struct {
	Resource string
	TTL      int         `json:"ttl_ms"`
	Wait     interface{} `json:"wait_ms"` // 0, or words.
	Fence    bool
	Renew    string
	Hold     int `json:"hold_ms"`
	Think    int `json:"think_ms"`

	number int
	dice   *rand.Rand
	until  int64  // The end of the lease, as the journal has it.
	old    uint64 // The last fencing token.
}

func (w *worker) say(at int64, word, format string, details ...interface{}) {
	say(at, word, w.number, w.Resource, fmt.Sprintf(format, details...))
}

func (w *worker) write(token uint64, kind string) {
	if guarded != nil {
		at := now()
		answer, highest := guarded.ask(w.Resource, token, fmt.Sprintf("%d/%d", os.Getpid(), w.number))
		w.say(at, "write", "token=%d answer=%s highest=%s kind=%s", token, answer, highest, kind)
	}
}

// sleep is false if the process is to end.
func sleep(length time.Duration) bool {
	select {
	case <-time.After(length):
		return true
	case <-leaving.Done():
		return false
	}
}

func (w *worker) live() {
	for sleep(ms(5 + w.dice.Intn(w.Think))) {
		// A client that has slept through the end of its lease, and does not look.
		if w.old != 0 && w.dice.Intn(staleOneIn) == 0 {
			w.write(w.old, "stale")
		}
		w.old = 0
		if lock, err := w.acquire(); err == nil {
			w.hold(lock)
		} else {
			w.say(now(), "ended", "status=%s", reason(err))
		}
	}
}

// reason is one word.
func reason(err error) string {
	if err == nil {
		return "OK"
	}
	return strings.ReplaceAll(errors.Unwrap(err).Error(), " ", "-")
}

func (w *worker) acquire() (*redlock.Lock, error) {
	wait := map[interface{}]int{"for ever": -1, "some time": 200 + w.dice.Intn(3000)}[w.Wait]
	w.say(now(), "try", "wait=%d", wait)
	options := &redlock.Options{TTL: ms(w.TTL), Fence: w.Fence, Renew: w.Renew == "by itself"}
	switch wait {
	case 0:
		return client.TryLock(w.Resource, options)
	case -1:
		return client.Lock(leaving, w.Resource, options)
	}
	ctx, cancel := context.WithTimeout(leaving, ms(wait))
	defer cancel()
	return client.Lock(ctx, w.Resource, options)
}

// isLonger is never later than the end: the clock was read first.
func (w *worker) isLonger(lock *redlock.Lock, at int64) bool {
	until := at + lock.Validity().Microseconds()
	if until <= w.until+2000 {
		return false
	}
	w.until = until
	return true
}

func (w *worker) enough() int64 {
	hold := w.dice.Intn(w.Hold)
	if w.Renew != "" && w.dice.Intn(3) == 0 {
		hold = w.TTL
	}
	return now() + ms(hold).Microseconds()
}

func (w *worker) hold(lock *redlock.Lock) {
	enough, fence, work, at := w.enough(), lock.Fence(), lock.Context(context.Background()), now()
	w.until = 0
	w.isLonger(lock, at)
	// The package does not say whose votes these were, nor whether another lock of this client has handed the lease over.
	w.say(at, "won", "until=%d fence=%d nodes=0 attempts=0 way=go", w.until, fence)
	w.old = fence
	for {
		at = now()
		if !lock.Held() {
			<-work.Done() // Or this process does not end, and the judge says so.
			w.say(at, "lost", "status=%s", reason(lock.Unlock()))
			return
		}
		if w.isLonger(lock, at) {
			w.say(at, "held", "until=%d nodes=0", w.until)
		}
		w.say(at, "act", "")
		if fence != 0 {
			w.write(fence, "holder")
		}
		if at >= enough || !sleep(beat) {
			break
		}
		if w.Renew == "by hand" && lock.Validity() < ms(w.TTL/2) {
			go lock.Extend() // If this fails, the old lease stands to its end.
		}
	}
	w.say(now(), "release", "")
	err := lock.Unlock()
	w.say(now(), "released", "status=%s", reason(err))
}

func main() {
	habits := flag.String("habits", "", "JSON `file`")
	file := flag.String("log", "", "`file` of the journal")
	socket := flag.String("store", "", "`socket` of the guarded store")
	ttl := flag.Int("max-ttl", 0, "in `ms`")
	pauses := flag.Bool("pauses", false, "wait in pauses")
	flag.Parse()
	open(*file, *socket)
	text, err := os.ReadFile(*habits)
	must(err)
	var workers []*worker
	must(json.Unmarshal(text, &workers))
	client, err = redlock.Open(flag.Args(), &redlock.Options{
		TTL: ms(*ttl), MaxTTL: ms(*ttl), ReconnectMax: ms(500), ClientName: "chaos", WaitInPauses: *pauses,
	})
	must(err)
	var alive sync.WaitGroup
	alive.Add(len(workers))
	for number, each := range workers {
		each.number, each.Resource = number, *prefix+each.Resource
		each.dice = rand.New(rand.NewSource(*seed*64 + int64(number)))
		go func(w *worker) {
			defer alive.Done()
			w.live()
		}(each)
	}
	alive.Wait()
	client.Close()
	say(now(), "bye")
}
