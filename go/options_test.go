package redlock

// Options and other arguments: all of them can be given, and wrong ones are refused by their names.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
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
			found := name == "scope" // The package sets it.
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

func TestTheLongestDurationDoesNotOverflow(t *testing.T) {
	t.Parallel()
	const eternal = time.Duration(1<<63 - 1)
	for _, name := range []string{"TTL", "MaxTTL", "NodeTimeout", "ConnectTimeout"} {
		refused(t, name, eternal, openError([]string{"unix:///unused"}, with(Options{}, name, eternal)))
	}
	client := connected(t)
	for _, name := range []string{"MaxHold", "AtRisk"} {
		_, err := client.TryLock("wrong", with(Options{}, name, eternal))
		refused(t, name, eternal, err)
	}
}

func TestMinusOneIsRefusedWhereZeroHasNoMeaning(t *testing.T) {
	refused(t, "MaxInFlight", -1, openError([]string{"unix:///unused"}, &Options{MaxInFlight: -1}))
	_, err := connected(t).TryLock("wrong", &Options{Permits: -1})
	refused(t, "Permits", -1, err)
}

func TestNoRestartGuardCannotContradictGuard(t *testing.T) {
	for _, guard := range []string{"on", "durable"} {
		_, err := Open([]string{"unix:///unused"}, &Options{Guard: guard, NoRestartGuard: true})
		refused(t, "NoRestartGuard", guard, err)
	}
}

func TestEachWayToLockChecksItsOptions(t *testing.T) {
	t.Parallel()
	client := connected(t)
	for name, value := range map[string]interface{}{"TTL": time.Hour, "Wait": -time.Second, "Permits": 65} {
		options := with(Options{}, name, value)
		_, err := client.TryLock("wrong", options)
		refused(t, name, value, err)
		_, err = client.Locker("wrong", options)
		refused(t, name, value, err)
		refused(t, name, value, client.Do(context.Background(), "wrong", options, func(context.Context, *Lock) error { return nil }))
	}
	_, err := client.Locker("wrong", &Options{UnlessHeld: true})
	refused(t, "UnlessHeld", "for a Locker", err)
	_, err = client.Adopt(context.Background(), "wrong", nil)
	refused(t, "Token", nil, err)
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

func TestATraceThatHangsCostsNothing(t *testing.T) {
	t.Parallel()
	stuck := make(chan struct{})
	defer close(stuck)
	client := openedFor(t, urlsOfCluster(t), &Options{Trace: func(string) { <-stuck }})
	works(t, client)
	client.engine.ask(func() {
		for i := 0; i < 2*linesMax; i++ {
			client.engine.Xtrace(client.engine.module.XoptionName(0))
		}
	})
	works(t, client)
	client.Close()
}

func TestTheURLOfAGroupIsOneElement(t *testing.T) {
	for url, isOne := range map[string]bool{
		"redis+sentinel://:p,q@a,b,c/main?sentinel_password=r,s": true,
		"rediss+cluster://a:1,b:2?voters=3":                      true,
		"unix:///run/redis,redis+cluster://a":                    false,
		"unix:///run/redis,valkeys+cluster://a":                  false,
		"valkey+sentinel://a,b/main":                             true,
		"redis://a,b,c":                                          false,
	} {
		if err := checkURLs([]string{url}); (err == nil) != isOne {
			t.Errorf("%s: %v", url, err)
		}
	}
}
