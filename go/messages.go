package redlock

import (
	"strconv"
	"strings"
	"unicode"
)

// The library's messages, as a Go program gets them: on one line.

// printable escapes the characters that could break or forge a line of a log.
func printable(text string) string {
	isControl := func(r rune) bool { return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' }
	var all strings.Builder
	for {
		at := strings.IndexFunc(text, isControl)
		if at < 0 && all.Len() == 0 {
			return text
		}
		if at < 0 {
			return all.String() + text
		}
		control := []rune(text[at:])[0]
		all.WriteString(text[:at] + strings.Trim(strconv.QuoteRune(control), "'"))
		text = text[at+len(string(control)):]
	}
}

// quoted quotes a caller-supplied name for a message, and truncates it if it is long.
func quoted(name string) string {
	if len(name) > 100 {
		name = name[:100] + "..."
	}
	return strconv.Quote(name)
}

// message reads one of the library's messages.
func (e *engine) message(at int32) string { return printable(e.text(at)) }
