package redlock

import (
	"bytes"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"redlock/internal/core"
)

// engine runs one client in its own instance of the translated C library, whose imports and exports lib/wasm/host.h
// describes. One goroutine owns the instance. All others submit tasks to that goroutine and wait for the results.
//
//	Lock(), Unlock() --> do() --> run() --> the library --> sockets
//	Lock(), Unlock() <-- report() <-------- the library <-- sockets
//
// A turn that only renews leases must not allocate, or make a system call that the scheduler knows of. Either can cost the engine its
// processor, and beside many busy goroutines it may not get one again before the leases expire.
type engine struct {
	guard   sync.Mutex
	tasks   []task
	arrived []*socket // Sockets with new input or a new state.
	closed  *Error    // Why the engine has stopped accepting tasks, or nil.
	wake    chan struct{}
	ended   chan struct{}
	lines   chan string // Lines for Options.Trace, or nil if that is not set.
	changes chan *Error // The latest state for Options.OnQuorum, or nil if that is not set.

	warnings *warnings
	bubbles  bubbles
	closing  atomic.Bool  // Close was called.
	waking   atomic.Int32 // Goroutines that have been sent a result, and have not run since.

	// Only the engine's goroutine uses the remaining fields.
	module   *core.Module
	options  *Options
	settings struct{ client, lock []setting }
	numbers  struct{ wait, renew, fence, scope int32 } // The library's indexes for these options.
	leases   map[uint32]*lockState
	last     uint32
	asked    map[uint32]*question
	doing    []task       // Swapped with tasks, so that both keep their capacity.
	releases []*lockState // Taken from the tasks, and not started yet.
	events   []event
	reported []event  // Swapped with events.
	answers  []Answer // The servers' answers, collected for the next event.
	lists    []ServerList
	hosted
	scheduling
	nextWatch        time.Duration // See watchForDrops.
	closeBegun, over bool
}

const (
	linesMax   = 16384       // The maximum number of lines queued for Trace.
	sleepMax   = time.Second // Timers stop while the machine is suspended, but leases do not.
	pageSize   = 65536       // The library's memory grows by multiples of this.
	doubledMax = 1 << 29     // Twice as much still fits into a 32-bit process.
)

func open(urls []string, options *Options) (*engine, error) {
	if options.NoRestartGuard && options.Guard != "" && options.Guard != "off" {
		return nil, &Error{Words: "NoRestartGuard: cannot be combined with Guard: " + strconv.Quote(options.Guard), cause: ErrInvalid}
	}
	e := &engine{
		wake:       make(chan struct{}, 1),
		ended:      make(chan struct{}),
		options:    options.ofClient(),
		leases:     map[uint32]*lockState{},
		asked:      map[uint32]*question{},
		hosted:     newHosted(),
		bubbles:    newBubbles(),
		scheduling: newScheduling(),
	}
	if options.Trace != nil {
		e.lines = make(chan string, linesMax)
	}
	if options.OnQuorum != nil {
		e.changes = make(chan *Error, 1)
	}
	e.warnings = newWarnings(options.Logger)
	unused, why := e.make(urls)
	if why != nil {
		close(e.warnings.lines)
		e.cancel()
		return nil, why
	}
	e.startTimers()
	if unused != "" {
		e.warnings.log(unused)
	}
	if e.lines != nil {
		go e.trace()
	}
	if e.changes != nil {
		go e.notifyQuorum()
	}
	go e.run()
	return e, nil
}

// make instantiates the library and creates its client. The library may accept the options with a warning.
func (e *engine) make(urls []string) (warning string, why *Error) {
	e.module = core.New(e, e)
	e.module.X__wasm_call_ctors()
	e.settings.client, e.settings.lock = e.findSettings()
	texts, why := e.set(e.options, e.settings.client, e.settings.lock, "Lock, not for Open")
	if why != nil {
		return "", why
	}
	defer e.release(texts...)
	if why := checkURLs(urls); why != nil {
		return "", why
	}
	const spelling = 3 // REDLOCK_SPELLING_GO
	if e.withURLs(urls, func(list, count int32) int32 { return e.module.Xopen(list, count, spelling) }) != 0 {
		return "", e.refusal()
	}
	return e.message(e.module.Xwarning()), nil
}

// withURLs passes the URLs to the library. An empty list selects the servers in this machine's settings.
func (e *engine) withURLs(urls []string, use func(list, count int32) int32) int32 {
	list := int32(0)
	if len(urls) > 0 {
		list = e.copy(strings.Join(urls, "\x00") + "\x00")
		defer e.release(list)
	}
	return use(list, int32(len(urls)))
}

func (e *engine) call() { nudge(e.wake) }

// nudge wakes the goroutine that waits, or will wait, on a channel with a capacity of 1.
func nudge(waiter chan<- struct{}) {
	select {
	case waiter <- struct{}{}:
	default:
	}
}

// close closes the client, and waits until the engine has stopped. stack is the stack trace of the caller.
func (e *engine) close(stack string) {
	canWait := true
	if e.ask(func() { canWait = e.closeClient(stack) }); !canWait {
		return
	}
	if e.foreign() { // A scope may be asleep in the same bubble.
		new(poller).await(e, nil, func() bool { return false })
	}
	<-e.ended
	e.warnings.await()
}

// ---- The engine's goroutine ----

func (e *engine) run() {
	defer e.end()
	due := time.Duration(0)
	for !e.over {
		if due != 0 && len(e.again) == 0 && len(e.releases) == 0 {
			e.sleep(due)
		}
		if due > 0 && now() >= due {
			e.readAll()
		}
		e.serveAll()
		e.runTasks()
		due = moment(e.module.Xturn())
		e.report()
	}
}

// moment converts one of the library's deadlines from milliseconds. It returns -1 if there is no deadline.
func moment(ms float64) time.Duration {
	if ms < 0 {
		return -1
	}
	return time.Duration(ms * float64(time.Millisecond))
}

// sleep waits until there is work or the time due is reached. It may return early.
func (e *engine) sleep(due time.Duration) {
	at := now()
	e.watchForDrops(at)
	if len(e.leases) > 0 && (due < 0 || due > at+sleepMax) {
		due = at + sleepMax
	}
	if due >= 0 && due <= at {
		return
	}
	if due > 0 && (due < e.alarm || e.alarm <= at) {
		e.setAlarm(at, due)
	}
	<-e.wake
	if woken := now(); len(e.leases) > 0 && woken >= e.alarm && woken-at >= longSleep {
		e.renewTimeSlice()
	}
	e.gather()
}

// end cleans up after close() or a panic in the library. Afterward, no lock is held and no goroutine is left waiting.
func (e *engine) end() {
	why := errorOf(ErrClosed)
	if fault := recover(); fault != nil {
		why.Words = panicMessage(fault)
	}
	e.stopTimers()
	close(e.warnings.lines)
	if e.lines != nil {
		close(e.lines)
	}
	if e.changes != nil {
		close(e.changes)
	}
	e.endSockets()
	e.cancel()
	e.guard.Lock()
	e.closed = why
	e.guard.Unlock()
	for _, lock := range e.leases {
		lock.abort(why)
	}
	e.failTasks(why)
	close(e.ended)
}

// ---- The library's memory ----

func (e *engine) memory() []byte { return *e.module.Slice() }

// reserve doubles the capacity of the memory when that is used up. The core would grow it by a quarter at a time, which leaves four times
// its size behind as garbage. Call it only while the library is not running.
func (e *engine) reserve() {
	if memory := e.module.Slice(); cap(*memory)-len(*memory) < pageSize && len(*memory) < doubledMax {
		*memory = append(make([]byte, 0, 2*len(*memory)), *memory...)
	}
}

// text returns the NUL-terminated string at an address, or "" for a null pointer.
func (e *engine) text(at int32) string {
	if at == 0 {
		return ""
	}
	all := e.memory()[uint32(at):]
	return string(all[:bytes.IndexByte(all, 0)])
}

// copy allocates a NUL-terminated copy of text, which the caller must free with release.
func (e *engine) copy(text string) int32 {
	at := e.module.Xalloc(int32(len(text) + 1))
	if at == 0 {
		panic(ErrMemory)
	}
	to := e.memory()[uint32(at):]
	to[copy(to, text)] = 0
	return at
}

func (e *engine) release(blocks ...int32) {
	for _, block := range blocks {
		e.module.Xrelease(block)
	}
}

// put writes text with a terminating NUL, truncated to fit into size bytes. It returns the length written.
func (e *engine) put(text string, at, size int32) int32 {
	if size <= 0 {
		return 0
	}
	to := e.memory()[uint32(at):][:size]
	n := copy(to[:size-1], text)
	to[n] = 0
	return int32(n)
}

// refusal returns the error of the last library call that failed.
func (e *engine) refusal() *Error {
	why := &Error{Words: e.message(e.module.XerrorText()), cause: Status(e.module.XerrorStatus())}
	why.Option, why.Server = e.text(e.module.XerrorOption()), int(e.module.XerrorNode())
	return why
}
