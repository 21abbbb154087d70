package redlock

import (
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// The library's messages, as a Go program gets them: on one line, and with Go's names and units for options.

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

// fieldFor returns the field of Options for a name such as max_ttl_ms or unlessHeld, or the name itself if there is none.
func fieldFor(name string) string {
	if index, known := fieldIndex[strings.ToLower(strings.ReplaceAll(strings.TrimSuffix(name, "_ms"), "_", ""))]; known {
		return optionsType.Field(index).Name
	}
	return name
}

// renamed replaces the C names of options with those of Go, if they cannot be mistaken for ordinary words. A name that
// is part of a path or in quotes stays as it is.
func renamed(text string) string {
	if !strings.Contains(text, "_") && !strings.Contains(text, "max-ttl") {
		return text
	}
	words := strings.Split(text, " ")
	for i := 0; i < len(words); i++ {
		word := words[i]
		name := strings.TrimRight(word, ":,;.)")
		if strings.Contains(name, "_") {
			words[i] = fieldFor(name) + word[len(name):]
		}
		if (strings.HasSuffix(name, "_ms") || name == "max-ttl") && name != word && i+1 < len(words) { // Its value may follow.
			number := strings.TrimRight(words[i+1], ":,;.)")
			if ms, err := strconv.ParseUint(number, 10, 32); err == nil {
				rest := words[i+1][len(number):]
				if i+2 < len(words) && strings.TrimRight(words[i+2], ":,;.)") == "ms" {
					rest = words[i+2][len("ms"):]
					words = append(words[:i+2], words[i+3:]...)
				}
				words[i+1] = (time.Duration(ms) * time.Millisecond).String() + rest
			}
		}
	}
	return strings.Join(words, " ")
}

// message reads one of the library's messages, and adapts it for a Go program.
func (e *engine) message(at int32) string { return printable(renamed(e.text(at))) }

// An error about options begins with their names, and may end with a list of others.
var listedOptions = regexp.MustCompile(`^\w+(, \w+)*:|without \w+(, \w+)* and \w+$`)

// optionMessage returns an error or a warning about arguments. If it is about one of these fields, it begins with "Options.".
func (e *engine) optionMessage(message int32, fields ...string) string {
	if message == 0 {
		return ""
	}
	text := listedOptions.ReplaceAllStringFunc(e.message(message), func(list string) string {
		words := strings.Split(list, " ")
		for i, word := range words {
			name := strings.TrimRight(word, ":,")
			words[i] = fieldFor(name) + word[len(name):]
		}
		return strings.Join(words, " ")
	})
	subject := e.subjectOf(message)
	for _, field := range fields {
		if field == subject {
			return "Options." + field + ": " + e.message(e.module.XmessageReason(message))
		}
	}
	return text
}

// subjectOf returns the field for the client's option that a message is about, or "".
func (e *engine) subjectOf(message int32) string {
	which := e.module.XmessageOption(message)
	for _, setting := range e.settings.client {
		if setting.which == which {
			return setting.name
		}
	}
	return ""
}
