// peers - other lock libraries in the same closed loop as redlock-bench: a worker acquires,
// releases, and starts over. One run measures one library, and writes a line of JSON. The lease is
// 30 s for each of them; how they wait and retry is their own.
//
// With -waiters or -resource, many workers want one lock instead: see contended_lock.go. With
// -neighbour, it competes with other programs for the tests in test/interop: see interop.go. With
// -busy, it counts the leases that our package loses beside busy goroutines: see busy.go.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

// plan is what one run does.
type plan struct {
	peer        string
	nodes       []string // host:port
	concurrency int
	rate        int // Cycles to start per second; 0: a closed loop.
	warmup      time.Duration
	measured    time.Duration
	interval    time.Duration // Of a timeline; 0: none.
	waiters     int           // For a lock that is held; -1: there is none.
	resource    string        // That all compete for; "": each has its own.
	hold        time.Duration // How long a worker holds that resource.
	thinkMin    time.Duration // The shortest pause before it asks again.
	thinkMax    time.Duration // The longest one.
	busy        int           // Goroutines that compute while leases are renewed; 0: none.
	allocate    bool          // They also allocate.
	lease       time.Duration // Beside them.
}

func parseOptions() plan {
	var p plan
	flag.StringVar(&p.peer, "peer", "redsync", "one of: "+strings.Join(kindNames(), " "))
	nodes := flag.String("nodes", "", "host:port,...")
	flag.IntVar(&p.concurrency, "in-flight", 1, "cycles in flight, each on its own resource")
	flag.IntVar(&p.rate, "rate", 0, "start this many cycles per second, however many are in flight")
	flag.DurationVar(&p.warmup, "warmup", time.Second/2, "not counted")
	flag.DurationVar(&p.measured, "measured", 3*time.Second, "counted")
	flag.DurationVar(&p.interval, "interval", 0, "tell the slowest cycle of each: 50ms")
	flag.IntVar(&p.waiters, "waiters", -1, "hold a lock, and have so many wait for it, until KILL")
	flag.StringVar(&p.resource, "resource", "", "all that are in flight compete for this one")
	flag.DurationVar(&p.hold, "hold", 10*time.Millisecond, "with -resource: how long it is held")
	flag.DurationVar(&p.thinkMin, "think-min", 0, "with -resource: the shortest pause")
	flag.DurationVar(&p.thinkMax, "think-max", 5*time.Millisecond, "with -resource: the longest pause")
	flag.IntVar(&p.busy, "busy", 0, "count lost leases beside so many computing goroutines")
	flag.BoolVar(&p.allocate, "allocate", false, "with -busy: they also allocate")
	flag.DurationVar(&p.lease, "lease", time.Second, "with -busy: the TTL")
	feature.define()
	flag.Parse()
	p.nodes = strings.Split(*nodes, ",")
	_, known := kinds[p.peer]
	known = known && (p.peer == "redlock" || feature == plain)
	if !known || *nodes == "" || p.concurrency < 1 || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(64)
	}
	return p
}

func run(p plan) (any, error) {
	switch {
	case p.busy > 0:
		return renewBesideBusy(p)
	case p.waiters >= 0:
		return nil, hold(p)
	case p.resource != "":
		return compete(p)
	case p.rate > 0:
		return measureAtRate(p)
	}
	return measure(p)
}

func main() {
	if len(os.Args) > 7 && os.Args[1] == "-neighbour" {
		if err := runInterop(os.Args[2:]); err != nil {
			log.Fatal(err)
		}
		return
	}
	told, err := run(parseOptions())
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(told)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}
