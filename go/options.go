package redlock

import (
	"context"
	"crypto/tls"
	"fmt"
	"log"
	"math"
	"reflect"
	"strings"
	"time"
)

// Options are for a client, in Open, or for one lock, in Lock and the others; TTL, Renew and Fence in
// Open are the defaults of its locks. The options from Renew on are for locks.
// Zero means the default. Some errors name an option as the C library does: max_ttl_ms is MaxTTL.
type Options struct {
	// Length of the lease. Default 10 s; for a lock, that of its client.
	TTL time.Duration

	// Of a client, as all options up to OnQuorum: the longest lease of any client of these servers, the same in all clients. Default 1 min.
	MaxTTL time.Duration
	// Let new, emptied and restarted servers vote at once, though they may have forgotten a lock: two clients could then hold one lock.
	// For tests on throw-away servers, prefer a short MaxTTL.
	NoRestartGuard bool
	// The restart guard: a server that is new or was restarted may have forgotten a lease. This says when such a server votes. "on": after
	// MaxTTL, see "The startup delay" in the package's documentation. "off": at once, as with NoRestartGuard. "durable": at once, since
	// the servers lose no data. Default "on".
	Guard string
	// Key of a lock on the servers, such as "lock:%s"; the same in all clients. Default "%s".
	KeyFormat string
	// User and password, asked for at each log-in; server is as in Answer.Server. The function may take its time.
	Credentials func(ctx context.Context, server string) (user, password string, err error)
	// File with user and password, read at each log-in; or one for each server, with "\n" between their names.
	CredentialsFile string
	// For rediss://: certificates in memory, and other settings. Default: trust the certificate authorities of the system.
	// Unlike in other Redis clients, this option does not turn TLS on: only the URL does. If no server has a rediss:// URL, Open and
	// SetNodes return ErrInvalid rather than send a password in clear text. If there is no password, Open logs a warning.
	TLS *tls.Config
	// For rediss://: PEM file of the authorities to trust, in place of those in TLS. Files that change are read again.
	// This file and the next two may each have up to 16 MiB. If no server has a rediss:// URL, Open ignores them and logs a warning.
	TLSCAFile string
	// PEM file with the certificate of the client.
	TLSCertFile string
	// PEM file with the key of that certificate.
	TLSKeyFile string
	// Name of the connections in CLIENT LIST. Default "libredlock".
	ClientName string
	// What the program does, for people who ask which client has a lock. Default: the name of the program.
	Purpose string
	// A server that takes longer to answer cannot vote. Default: a twentieth of TTL, 50 to 500 ms.
	NodeTimeout time.Duration
	// Time to connect. Default 2 s.
	ConnectTimeout time.Duration
	// Shortest and longest pause between two attempts, where the client cannot queue. Default 5 and 250 ms.
	RetryMin, RetryMax time.Duration
	// Shortest and longest pause before the client connects again. Default 50 ms and 5 s.
	ReconnectMin, ReconnectMax time.Duration
	// Greatest difference between the rates of two clocks, in millionths. Default 10000.
	DriftPPM int
	// Part of the TTL that has to be left when a lock is acquired, in percent. Default 20.
	MinValidityPercent int
	// Most unanswered requests to one server. Default 65536.
	MaxInFlight int
	// How often locks of this client hand a lease over among themselves before other clients get their turn. Default 16; -1: never.
	HandMax int
	// Servers are behind a proxy or a failover address. The startup delay then applies even to servers that have run for long.
	NodeMayChange bool
	// Poll for a lock that is held, and do not queue. Set it if another lock library competes for the same locks.
	WaitInPauses bool
	// Servers whose failovers would go unnoticed cannot vote.
	RefuseUnseenFailovers bool
	// Other clients of these servers may use another list of servers, another KeyFormat or another MaxTTL, so that two clients could
	// hold one lock. "tell": Trace gets a line about the conflict. "refuse": Lock returns ErrMismatch while the conflict lasts. "ignore":
	// neither read the settings of other clients, nor record those of this client. Default "tell".
	Mismatch string
	// Gets a line for each decision of the client; the last ones may come after Close. If it cannot keep up, lines are left out.
	Trace func(line string)
	// Gets a warning if a lock without OnWaiting has waited for two seconds because of the startup delay, or for three because too few
	// servers can vote for another reason; each of the two at most once a minute. It also gets one warning if the client has TLS settings
	// but no rediss:// URL. A slow logger delays no lock. Default: the standard logger of package log. For silence, use
	// log.New(io.Discard, "", 0); for log/slog, use slog.NewLogLogger.
	Logger *log.Logger
	// For health checks: called with an error that says why when too few servers can vote, and with nil when enough can, also for the
	// first time. A server that hangs is noticed only when a lock asks it. If changes come while the function runs, it gets only the last.
	OnQuorum func(why error)

	// Of a lock, as all options from here on: renew the lease until the lock is released. Do always does.
	Renew bool
	// End the lease after this time, however often it is renewed. Default: no limit.
	MaxHold time.Duration
	// Get a fencing token: see Lock.Fence.
	Fence bool
	// Hold the lock together with other readers, that is, locks with this option. Other locks exclude them.
	Shared bool
	// How many clients may hold the lock at once; all have to give the same number. Lock.Permit is the number of this holder.
	Permits int
	// An owner token of your own: a process that has it can adopt the lock.
	Token string
	// Stop waiting, with ErrHeld, as soon as another client is certain to have the lock: for work that one of several processes is to do.
	UnlessHeld bool
	// Lock.Context ends when this much is left of the lease. Default: a third.
	AtRisk time.Duration
	// Called by Lock about once a second while it waits, with an error that says why, such as ErrHeld or ErrNoQuorum. Logger then
	// gets no warning about this lock.
	OnWaiting func(why error)
	// How long to go on waiting while too few servers can vote: then the error is ErrNoQuorum, though there is time left to wait for
	// another client. A millisecond: not at all. Default: no limit but that of the context.
	QuorumWait time.Duration
	// Only for Do: do not release the lock, but let it end with its lease, so that the work is not done again. This is for a job that
	// every machine starts and one is to do: set UnlessHeld, too. Without Keep, a machine whose clock is late would repeat a short job,
	// so choose a TTL longer than the clock skew plus the longest wait: see examples/once. The lock is also kept if the job fails.
	// If another machine may then try, leave out Keep, and return lock.Leave() at the end of the job.
	Keep bool
}

// setting is an option of the library, with its number there.
type setting struct {
	field int
	which int32
}

// findSettings finds the fields by the names that the library has for them, whatever the case of their letters.
func (e *engine) findSettings() (client, lock []setting) {
	fields := map[string]int{}
	for i, all := 0, reflect.TypeOf(Options{}); i < all.NumField(); i++ {
		fields[strings.ToLower(all.Field(i).Name)] = i
	}
	for which := int32(0); ; which++ {
		name := e.text(e.module.XoptionName(which))
		if name == "" {
			return client, lock
		}
		field, known := fields[strings.ToLower(name)]
		switch {
		case !known:
			e.wait = which // All others have a field: a test looks.
		case e.module.XoptionOfLock(which) != 0:
			lock = append(lock, setting{field, which})
		default:
			client = append(client, setting{field, which})
		}
	}
}

// Open has defaults for locks, and a program may give MaxTTL and TLS to its locks, too.
var tolerated = map[string]bool{"TTL": true, "MaxTTL": true, "TLS": true, "Renew": true, "Fence": true}

// set gives options to the library. It refuses those listed in others. The caller releases the texts when the library has copied
// them.
func (e *engine) set(options *Options, own, others []setting, place string) ([]int32, *Error) {
	if options.Keep {
		return nil, &Error{Words: "Keep: an option for Do", cause: ErrInvalid}
	}
	var texts []int32
	all := reflect.ValueOf(options).Elem()
	nameOf := func(setting setting) string { return all.Type().Field(setting.field).Name }
	for _, setting := range others {
		if !all.Field(setting.field).IsZero() && !tolerated[nameOf(setting)] {
			return nil, &Error{Words: nameOf(setting) + ": an option for " + place, cause: ErrInvalid}
		}
	}
	e.module.Xbegin()
	for _, setting := range own {
		value := all.Field(setting.field)
		if value.IsZero() {
			continue
		}
		if text, is := value.Interface().(string); is {
			texts = append(texts, e.copy(text))
		}
		if why := e.setOne(setting.which, value.Interface(), texts); why != "" {
			e.release(texts...)
			return nil, &Error{Words: nameOf(setting) + ": " + why, cause: ErrInvalid}
		}
	}
	return texts, nil
}

// setOne returns what is wrong, or "". A text is the last of texts.
func (e *engine) setOne(which int32, value interface{}, texts []int32) string {
	wrong := int32(0)
	switch value := value.(type) {
	case time.Duration:
		if value < 0 || value > math.MaxInt64-time.Millisecond {
			return fmt.Sprintf("%v is no such time", value)
		}
		if value < time.Millisecond { // As by 10 in the place of 10 * time.Second.
			return fmt.Sprintf("%v is too short: expected a millisecond or more", value)
		}
		wrong = e.module.XsetNumber(which, float64((value+time.Millisecond-1)/time.Millisecond))
	case int:
		if value == -1 {
			value = 0
		}
		wrong = e.module.XsetNumber(which, float64(value))
	case bool, *tls.Config:
		wrong = e.module.XsetFlag(which, 1)
	case string:
		wrong = e.module.XsetText(which, texts[len(texts)-1], int32(len(value)))
	default:
		wrong = e.module.XsetFunction(which)
	}
	if wrong != 0 {
		return "expected " + e.text(wrong)
	}
	return ""
}

// ofClient translates the options that the library knows in another form.
func (options Options) ofClient() *Options {
	if options.NoRestartGuard {
		options.Guard = "off"
	}
	files := strings.Split(options.CredentialsFile, "\n")
	for i, file := range files {
		if file != "" {
			files[i] = absolute(file)
		}
	}
	options.CredentialsFile = strings.Join(files, "\n")
	return &options
}
