package redlock

import (
	"fmt"
	"log"
	"time"
)

const (
	warningsMax  = 64 // That the logger has not got yet.
	warningPause = time.Minute
	loggerWait   = time.Second // How long Close waits for the logger.
)

// warnings tell the log why locks wait for servers, and which settings are unused or dangerous. The engine never waits for the logger,
// which has a goroutine of its own.
type warnings struct {
	lines   chan string
	written chan struct{} // Closed when that goroutine ends.

	// Of the engine: no warning before these moments. The restart guard has a pause of its own: it often follows an outage, whose
	// warning must not hide it.
	nextGuard, nextOther time.Duration
	said                 map[string]bool // By once.
}

func newWarnings(logger *log.Logger) *warnings {
	if logger == nil {
		logger = log.Default()
	}
	w := &warnings{lines: make(chan string, warningsMax), written: make(chan struct{}), said: map[string]bool{}}
	go func() {
		defer close(w.written)
		for line := range w.lines {
			logger.Print(line)
		}
	}()
	return w
}

// hear gets the reason of a lock without OnWaiting. The library chooses the lock to report: see lib/wasm/wait_log.c.
func (w *warnings) hear(why *Error, waited time.Duration) {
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
	if !w.said[text] {
		w.said[text] = true
		w.log(text)
	}
}

func (w *warnings) log(text string) {
	select {
	case w.lines <- "redlock: " + printable(renamed(text)):
	default: // The logger is blocked.
	}
}

// await returns when the last warning is written, unless the logger is blocked. The engine has ended.
func (w *warnings) await() {
	limit := time.NewTimer(loggerWait)
	defer limit.Stop()
	select {
	case <-w.written:
	case <-limit.C:
	}
}
