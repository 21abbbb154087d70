// The driver for Go. ../../README.md has the protocol.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"redlock"
)

var (
	clients, locks, waits, endings sync.Map
	output                         sync.Mutex
	errWork                        = errors.New("the work has failed")
	codes                          = map[string]error{
		"EINVAL": redlock.ErrInvalid, "EBUSY": redlock.ErrBusy, "EHELD": redlock.ErrHeld, "ENOQUORUM": redlock.ErrNoQuorum,
		"EEXPIRED": redlock.ErrExpired, "ELOST": redlock.ErrLost, "ECLOSED": redlock.ErrClosed, "EATRISK": redlock.ErrAtRisk,
		"EUNSUPPORTED": redlock.ErrUnsupported, "EMISMATCH": redlock.ErrMismatch, "EOTHERDATA": redlock.ErrOtherData,
		"ETIMEDOUT": context.DeadlineExceeded, "ECANCELED": context.Canceled,
	}
)

type fields map[string]any

func write(number, kind string, all fields) {
	line := number + " " + kind
	for name, value := range all {
		if flag, is := value.(bool); is {
			value = map[bool]int{true: 1}[flag]
		}
		line += " " + name + "=" + url.PathEscape(fmt.Sprint(value))
	}
	output.Lock()
	defer output.Unlock()
	fmt.Println(line)
}

func show(value any) string { return fmt.Sprintf("%v %+v %#v", value, value, value) }

func describe(of string, err error) fields {
	if err == nil {
		return fields{"of": of}
	}
	var matching []string
	for code, status := range codes {
		if errors.Is(err, status) {
			matching = append(matching, code)
		}
	}
	described := fields{"of": of, "code": strings.Join(matching, ","), "text": err.Error(), "shown": show(err), "work": errors.Is(err, errWork)}
	if ours := new(redlock.Error); errors.As(err, &ours) {
		described["option"], described["node"] = ours.Option, ours.Server
	}
	return described
}

// request has the values of the arguments that are set: one, or those of a list.
type request map[string][]string

func parse(words []string) request {
	r := request{}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		kind, quoted, _ := strings.Cut(value, ":")
		for _, each := range strings.Split(quoted, ",") {
			if kind != "unset" && value != "list:" {
				text, _ := url.PathUnescape(each)
				r[name] = append(r[name], text)
			}
		}
	}
	return r
}

func (r request) text(name string) string { return strings.Join(r[name], "\n") }

func (r request) duration(name string) time.Duration {
	ms, _ := strconv.ParseFloat(r.text(name), 64)
	return time.Duration(ms * float64(time.Millisecond))
}

func (r request) client() *redlock.Client {
	client, _ := clients.Load(r.text("client"))
	return client.(*redlock.Client)
}

func (r request) lock() *redlock.Lock {
	lock, _ := locks.Load(r.text("lock"))
	return lock.(*redlock.Lock)
}

// context ends by the verb "cancel", and after the time in an argument.
func (r request) context(limit string) (context.Context, context.CancelFunc) {
	ctx, _ := waits.Load(r.text("lock"))
	if r[limit] != nil {
		return context.WithTimeout(ctx.(wait), r.duration(limit))
	}
	return context.WithCancel(ctx.(wait))
}

type wait struct {
	context.Context
	cancel context.CancelFunc
}

func (r request) options() *redlock.Options {
	options, client, lock := &redlock.Options{}, r.text("client"), r.text("lock")
	for name := range r {
		field := reflect.ValueOf(options).Elem().FieldByNameFunc(func(field string) bool {
			return strings.EqualFold(field, strings.ReplaceAll(name, "_", ""))
		})
		if !field.IsValid() {
			continue
		}
		switch value := field.Addr().Interface().(type) {
		case *string:
			*value = r.text(name)
		case *bool:
			*value = r.text(name) == "1"
		case *int:
			*value, _ = strconv.Atoi(r.text(name))
		case *time.Duration:
			*value = r.duration(name)
		}
	}
	if r.text("hand_max") == "0" {
		options.HandMax = -1
	}
	if r["trace"] != nil {
		options.Trace = func(line string) { write("-", "trace", fields{"of": client, "text": line}) }
	}
	if r["on_quorum"] != nil {
		options.OnQuorum = func(why error) { write("-", "quorum", describe(client, why)) }
	}
	if r["on_waiting"] != nil {
		options.OnWaiting = func(why error) { write("-", "waiting", describe(lock, why)) }
	}
	if path := r.text("credentials"); path != "" {
		options.Credentials = func(_ context.Context, server string) (string, string, error) {
			write("-", "credentials", fields{"of": client, "server": server})
			return readCredentials(path)
		}
	}
	return options
}

func readCredentials(path string) (user, password string, err error) {
	content, err := os.ReadFile(path)
	lines := append(strings.Split(string(content), "\n"), "")
	if lines[0] == "throw" {
		err = errors.New(lines[1])
	}
	return lines[0], lines[1], err
}

// listen reports the end of a context of the lock, unless the program has released the lock.
func listen(ctx context.Context, kind, lock string) {
	<-ctx.Done()
	if why := cause(ctx); why != context.Canceled {
		write("-", kind, describe(lock, why))
	}
}

func (r request) take(verb string) (err error) {
	once, limit := r.text("wait") == "0", "wait"
	if r.text("unless_held") == "1" { // A deadline would cut short the wait for a sign of life, so use the option.
		limit = "deadline"
	}
	ctx, cancel := r.context(limit)
	defer cancel()
	var lock *redlock.Lock
	delete(r, limit)
	options := r.options()
	switch {
	case verb == "adopt":
		lock, err = r.client().Adopt(ctx, r.text("name"), options)
	case once && len(r["name"]) == 1:
		lock, err = r.client().TryLock(r.text("name"), options)
	case len(r["name"]) == 1:
		lock, err = r.client().Lock(ctx, r.text("name"), options)
	default:
		lock, err = r.client().LockAll(ctx, r["name"], options)
	}
	if err == nil {
		locks.Store(r.text("lock"), lock)
		if r["alarms"] != nil {
			go listen(lock.Context(context.Background()), "alarm", r.text("lock"))
		}
	}
	return err
}

func (r request) run() error {
	ctx, cancel := r.context("deadline")
	defer cancel()
	return r.client().Do(ctx, r.text("name"), r.options(), func(ctx context.Context, lock *redlock.Lock) error {
		ending := make(chan string, 1)
		locks.Store(r.text("lock"), lock)
		endings.Store(r.text("lock"), ending)
		write("-", "entered", fields{"of": r.text("lock")})
		go listen(ctx, "interrupted", r.text("lock"))
		switch <-ending {
		case "throw":
			return errWork
		case "stop":
			return ctx.Err()
		case "release":
			_ = lock.Unlock()
		case "leave":
			_ = lock.Leave()
		case "close":
			r.client().Close()
		}
		return nil
	})
}

func (r request) peek() (fields, error) {
	holder, err := r.client().Peek(context.Background(), r.text("name"))
	if holder == nil {
		return fields{"held": false}, err
	}
	if holder.Remaining < 0 {
		return fields{"held": true, "shared": holder.Shared, "remaining": -1}, err
	}
	return fields{"held": true, "shared": holder.Shared, "remaining": holder.Remaining.Milliseconds()}, err
}

func (r request) serve(verb string) (fields, error) {
	switch verb {
	case "open":
		client, err := redlock.Open(r["servers"], r.options())
		clients.Store(r.text("client"), client)
		return nil, err
	case "acquire", "adopt":
		return nil, r.take(verb)
	case "run":
		return nil, r.run()
	case "finish":
		ending, _ := endings.Load(r.text("lock"))
		ending.(chan string) <- r.text("how")
	case "cancel":
		ctx, _ := waits.Load(r.text("lock"))
		ctx.(wait).cancel()
	case "extend":
		return nil, r.lock().Extend()
	case "release":
		return nil, r.lock().Unlock()
	case "leave":
		return nil, r.lock().Leave()
	case "state":
		lock, token := r.lock(), ""
		if r["with_token"] != nil {
			token = lock.Token()
		}
		return fields{"held": lock.Held(), "validity": lock.Validity().Seconds() * 1000, "fence": lock.Fence(), "permit": lock.Permit(),
			"token": token, "shown": show(lock)}, nil
	case "peek":
		return r.peek()
	case "metrics":
		return fields{"text": r.client().Metrics(r.text("label"))}, nil
	case "set_nodes":
		ctx, cancel := r.context("timeout")
		defer cancel()
		return nil, r.client().SetNodes(ctx, r["servers"])
	case "drain":
		return nil, r.client().Drain(context.Background())
	case "close":
		r.client().Close()
	case "show":
		return fields{"shown": show(r.client())}, nil
	case "drop":
		clients.Delete(r.text("client"))
		locks.Delete(r.text("lock"))
	case "collect":
		runtime.GC()
	default:
		panic("no such verb: " + verb)
	}
	return nil, nil
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		words := strings.Fields(lines.Text())
		number, verb, r := words[0], words[1], parse(words[2:])
		ctx, cancel := context.WithCancel(context.Background())
		waits.LoadOrStore(r.text("lock"), wait{ctx, cancel}) // Before a later request can cancel it.
		go func() {
			if reply, err := r.serve(verb); err != nil {
				write(number, "error", describe("", err))
			} else {
				write(number, "ok", reply)
			}
		}()
	}
}
