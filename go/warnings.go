package redlock

import (
	"fmt"
	"log"
	"time"
)

const (
	warningsMax  = 64 // The maximum number of warnings queued for the logger.
	warningPause = time.Minute
	loggerWait   = time.Second // How long Close waits for the logger.
)

// warnings logs why locks wait for servers, and which settings are unused or dangerous. The engine never waits for the
// logger, which runs in its own goroutine.
type warnings struct {
	logger  *log.Logger
	lines   chan string
	written chan struct{} // Closed when the logger's goroutine exits.

	// The earliest times for the next warnings, used only by the engine. Warnings about the restart guard are
	// rate-limited separately, so that one about the preceding outage cannot suppress them.
	nextGuard, nextOther time.Duration
	logged               map[string]bool // The texts that once has logged.
}

func newWarnings(logger *log.Logger) *warnings {
	if logger == nil {
		logger = log.Default()
	}
	w := &warnings{logger: logger, lines: make(chan string, warningsMax), written: make(chan struct{}), logged: map[string]bool{}}
	go func() {
		defer close(w.written)
		for line := range w.lines {
			logger.Print(line)
		}
	}()
	return w
}

// handle receives the reason why a lock without OnWaiting is waiting. The library chooses which lock to report; see
// lib/wasm/wait_log.c.
func (w *warnings) handle(why *Error, waited time.Duration) {
	next := &w.nextOther
	for _, answer := range why.Answers {
		if answer.Vote == "withheld" {
			next = &w.nextGuard
		}
	}
	if why.cause == ErrHeld || now() < *next {
		return
	}
	*next = now() + warningPause
	w.log(fmt.Sprintf("%s; waiting for %.0f s", why.Words, waited.Seconds()))
}

// once logs a text unless it has been logged before.
func (w *warnings) once(text string) {
	if !w.logged[text] {
		w.logged[text] = true
		w.log(text)
	}
}

func (w *warnings) log(text string) {
	select {
	case w.lines <- "redlock: " + printable(text):
	default: // The logger is blocked.
	}
}

// logNow is for the program's goroutines, which may call it after the engine has stopped. It waits up to loggerWait,
// because the program may be about to exit.
func (w *warnings) logNow(text string) {
	written := make(chan struct{})
	go func() {
		defer close(written)
		w.logger.Print("redlock: " + text)
	}()
	sleepUnless(written, loggerWait)
}

// await waits up to loggerWait for the last warning to be written. Call it after the engine has stopped.
func (w *warnings) await() { sleepUnless(w.written, loggerWait) }
