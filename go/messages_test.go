package redlock

// The library's messages in Go's words, and what is printed for Go's values.

import (
	"fmt"
	"strings"
	"testing"
)

func TestMessagesUseTheNamesAndUnitsOfGo(t *testing.T) {
	for text, want := range map[string]string{
		"ttl_ms: 90000 is above the client's max_ttl_ms, 60000 ms: raise max_ttl_ms": "TTL: 1m30s is above the client's MaxTTL, 1m0s: raise MaxTTL",
		"credentials_file: /etc/key_format: my_file":                                 "CredentialsFile: /etc/key_format: my_file",
		"a\nb\u0085c\u2028\x7f\xff":                                                  `a\nb\u0085c\u2028\x7f` + "\xff",
	} {
		if got := printable(renamed(text)); got != want {
			t.Errorf("%q", got)
		}
	}
}

func TestNoVerbPrintsASecret(t *testing.T) {
	client := openedFor(t, []string{"redis://:secret@127.0.0.1:1"}, nil)
	options := &Options{Token: "secret"}
	locker, err := client.Locker("printed", options)
	if err != nil {
		t.Fatal(err)
	}
	for _, value := range []interface{}{client, *client, options, *options, locker, newLock(client.engine, nil, options).forProgram()} {
		if text := fmt.Sprintf("%v %+[1]v %#[1]v %[1]s %[1]q", value); strings.Contains(text, "secret") {
			t.Error(text)
		}
	}
}
