package redlock

// Options and other arguments: all of them can be given, and wrong ones are refused by their names.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestEachOptionOfTheLibraryIsAField(t *testing.T) {
	client := openedFor(t, []string{"unix:///unused"}, nil)
	known := map[int]bool{}
	client.engine.ask(func() {
		for _, list := range [][]setting{client.engine.settings.client, client.engine.settings.lock} {
			for _, each := range list {
				known[each.field] = true
			}
		}
		for which := int32(0); ; which++ {
			name := client.engine.text(client.engine.module.XoptionName(which))
			if name == "" {
				break
			}
			found := false
			for field := range known {
				found = found || strings.EqualFold(reflect.TypeOf(Options{}).Field(field).Name, name)
			}
			if !found {
				t.Error("an option of the library:", name, found)
			}
		}
	})
	for i, all := 0, reflect.TypeOf(Options{}); i < all.NumField(); i++ {
		name := all.Field(i).Name
		if ours := name == "NoRestartGuard" || name == "Keep" || name == "Logger"; known[i] == ours {
			t.Error("a field:", name, known[i])
		}
	}
}

func TestEachOptionHasATest(t *testing.T) {
	files, err := filepath.Glob("*_test.go")
	if err != nil || len(files) == 0 {
		t.Skip("only where the sources are", err)
	}
	text := ""
	for _, file := range files {
		if file != "options_test.go" {
			all, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			text += string(all)
		}
	}
	for i, all := 0, reflect.TypeOf(Options{}); i < all.NumField(); i++ {
		if name := all.Field(i).Name; !regexp.MustCompile(`\b` + name + `: `).MatchString(text) {
			t.Error(name)
		}
	}
}

// refused: is it so, as a wrong argument, and with the name of what is wrong?
func refused(t *testing.T, name string, value interface{}, err error) {
	t.Helper()
	if len(fmt.Sprint(value)) > 40 {
		value = fmt.Sprint(value)[:40]
	}
	switch {
	case err == nil:
		t.Errorf("%s: %v was accepted", name, value)
	case !errors.Is(err, ErrInvalid):
		t.Errorf("%s: %v is another error: %v", name, value, err)
	case !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "_ms"):
		t.Errorf("%s: %v is refused without that name: %v", name, value, err)
	}
}

func with(options Options, name string, value interface{}) *Options {
	reflect.ValueOf(&options).Elem().FieldByName(name).Set(reflect.ValueOf(value))
	return &options
}

func TestWrongOptionsOfAClientAreNamed(t *testing.T) {
	none, eternal := -time.Second, time.Duration(1<<63-1)
	for name, values := range map[string][]interface{}{
		"TTL":                {none, eternal, time.Nanosecond, time.Hour},
		"MaxTTL":             {none, eternal, 1000 * time.Hour},
		"Guard":              {"yes", "new", "OFF"},
		"KeyFormat":          {"no name", "%s %s", "%d", "%s\x00", "%s" + strings.Repeat("x", 2000)},
		"CredentialsFile":    {"/does/not/exist", "/dev/null\n/dev/null\n/dev/null", "\n"},
		"TLSCertFile":        {"/no/key"},
		"TLSKeyFile":         {"/no/certificate"},
		"ClientName":         {"with space", "a\nb"},
		"NodeTimeout":        {none, eternal},
		"ConnectTimeout":     {none, eternal},
		"RetryMin":           {none, time.Second},
		"RetryMax":           {none, time.Millisecond},
		"ReconnectMin":       {none, time.Minute},
		"ReconnectMax":       {none, time.Millisecond},
		"DriftPPM":           {-2, 600000},
		"MinValidityPercent": {-2, 100},
		"MaxInFlight":        {-1, -2},
		"HandMax":            {-2},
	} {
		for _, value := range values {
			client, err := Open([]string{"unix:///unused"}, with(Options{}, name, value))
			if err == nil {
				client.Close()
			}
			// An end of a range may be named by the other one.
			refused(t, strings.TrimSuffix(strings.TrimSuffix(name, "Min"), "Max"), value, err)
		}
	}
	for _, guard := range []string{"on", "durable"} {
		_, err := Open([]string{"unix:///unused"}, &Options{Guard: guard, NoRestartGuard: true})
		refused(t, "NoRestartGuard", guard, err)
	}
}

func TestWrongOptionsOfALockAreNamed(t *testing.T) {
	t.Parallel()
	client := connected(t)
	for name, values := range map[string][]interface{}{
		"TTL":     {-time.Second, time.Nanosecond, time.Hour},
		"Wait":    {-time.Second},
		"MaxHold": {-time.Second, time.Duration(1<<63 - 1)},
		"AtRisk":  {-time.Second, time.Duration(1<<63 - 1)},
		"Permits": {-1, -2, 65},
		"Token":   {strings.Repeat("x", 65), "redlock:shared"},
	} {
		for _, value := range values {
			options := with(Options{}, name, value)
			_, err := client.TryLock("wrong", options)
			refused(t, name, value, err)
			_, err = client.Locker("wrong", options)
			refused(t, name, value, err)
			refused(t, name, value, client.Do(context.Background(), "wrong", options, func(context.Context, *Lock) error { return nil }))
		}
	}
	for _, each := range []struct {
		name    string
		options Options
	}{
		{"Fence", Options{Shared: true, Fence: true}},
		{"Token", Options{Shared: true, Token: "a"}},
		{"Permits", Options{Permits: 2, Token: "a"}},
		{"Permits", Options{Permits: 2, Shared: true}},
		{"Permits", Options{Permits: 2, UnlessHeld: true}},
	} {
		_, err := client.TryLock("wrong", &each.options)
		refused(t, each.name, "with another option", err)
	}
	_, err := client.Locker("wrong", &Options{UnlessHeld: true})
	refused(t, "UnlessHeld", "for a Locker", err)
	for name, options := range map[string]*Options{"Fence": {Fence: true}, "Shared": {Shared: true}, "Permits": {Permits: 2}} {
		_, err := client.LockAll(context.Background(), []string{"wrong", "names"}, options)
		refused(t, name, "for several names", err)
	}
	for _, options := range []*Options{nil, {}, {Permits: 1}, {Shared: true}, {Token: "a", Shared: true}} {
		_, err := client.Adopt(context.Background(), "wrong", options)
		refused(t, "Token", options, err)
	}
}

func TestWrongNamesAreRefused(t *testing.T) {
	t.Parallel()
	client := connected(t)
	for _, names := range [][]string{
		nil, {""}, {"a", ""}, {"a", "a"}, make([]string, 17), {"a:fence"}, {"a:readers"}, {strings.Repeat("x", 65537)},
	} {
		_, err := client.LockAll(context.Background(), names, nil)
		refused(t, "resource", names, err)
		if len(err.Error()) > 400 {
			t.Error("too long to read:", len(err.Error()))
		}
	}
	if _, err := client.TryLock("line\nand :fence", nil); err == nil || strings.Contains(err.Error(), "\n") {
		t.Error("not in one line:", err)
	}
}

func TestWrongServersAreRefused(t *testing.T) {
	t.Setenv("REDLOCK_NODES", "") // It comes back after the test.
	os.Unsetenv("REDLOCK_NODES")
	const one = "redis://127.0.0.1:1"
	for _, urls := range [][]string{
		{""}, {"", ""}, {"127.0.0.1"}, {"http://127.0.0.1"}, {"redis://"}, {"redis://127.0.0.1:0"}, {"redis://127.0.0.1:70000"},
		{"redis://user@127.0.0.1"}, {one + "/name"}, {one + "?a=1"}, {"unix://relative"}, {one + " b"}, {one + "\x00"}, {one, one},
		{one + "," + one}, make([]string, 33),
	} {
		_, err := Open(urls, nil)
		refused(t, "URL", urls, err)
	}
	if _, err := Open([]string{"redis://:secret@127.0.0.1:x"}, nil); err == nil || strings.Contains(err.Error(), "secret") {
		t.Error(err)
	}
	for _, urls := range [][]string{nil, {}} {
		if _, err := Open(urls, nil); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "REDLOCK_NODES=URL") {
			t.Error(err)
		}
	}
}

func TestAnOptionInTheWrongPlaceIsRefused(t *testing.T) {
	_, err := Open([]string{"unix:///unused"}, &Options{Permits: 3})
	refused(t, "Permits", 3, err)
	client := openedFor(t, []string{"unix:///unused"}, &Options{TTL: time.Second, Renew: true, Fence: true})
	_, err = client.TryLock("place", &Options{KeyFormat: "lock:%s"})
	refused(t, "KeyFormat", "lock:%s", err)
}

func TestOptionsOfAClientAreDefaultsOfItsLocks(t *testing.T) {
	t.Parallel()
	client := openedFor(t, strings.Split(os.Getenv("REDLOCK_NODES"), ","), &Options{TTL: time.Second, Renew: true, Fence: true})
	lock := taken(t, client, "defaults", nil)
	time.Sleep(1200 * time.Millisecond)
	if lock.Fence() == 0 {
		t.Error("not renewed, or without a fencing token")
	}
}
