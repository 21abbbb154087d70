package redlock

// The library's messages, and what is printed for Go's values.

import (
	"fmt"
	"strings"
	"testing"
)

func TestMessagesStayOnOneLine(t *testing.T) {
	if got := printable("a\nb\u0085c\u2028\x7f\xff"); got != `a\nb\u0085c\u2028\x7f`+"\xff" {
		t.Errorf("%q", got)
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
