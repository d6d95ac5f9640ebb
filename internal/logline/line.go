// Package logline parses log lines into a time, a level, a message, and JSON or logfmt fields. Logs
// have no standard format, so it relies on heuristics. Any text that it does not recognize stays in
// the message.
package logline

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"
)

// A Line is a parsed log line.
type Line struct {
	Time    time.Time // zero if the line has no timestamp
	Level   string    // trace, debug, info, warn, error or fatal; "" if unknown
	Message []byte    // the whole line, unless it is JSON or logfmt
	Fields  []byte    // remaining JSON or logfmt fields as a JSON object, or nil
}

// Parse parses a line without its line ending. The reference time supplies the year if the
// timestamp has none. The result may alias line.
func Parse(line []byte, reference time.Time) Line {
	if !utf8.Valid(line) {
		line = bytes.ToValidUTF8(line, []byte("\uFFFD"))
	}
	var l Line
	switch {
	case len(line) > 0 && line[0] == '{' && l.parseObject(line, reference), l.parsePairs(line, reference):
		if l.Time.IsZero() { // the timestamp may be under an unrecognized key
			s, _ := findStamp(line, reference)
			l.Time = s.at
		}
		return l
	}
	h := parseHead(line, reference)
	l = Line{Time: h.at.at, Level: h.level.level, Message: line}
	if inner, ok := parseInner(line, h); ok {
		l.Level = cmp.Or(inner.Level, l.Level)
	}
	return l
}

// The kinds of well-known keys.
const (
	timeKey = 1 + iota
	levelKey
	textKey
)

// keyKinds maps the key names that common loggers use to their kinds.
var keyKinds = map[string]int{
	"time": timeKey, "ts": timeKey, "timestamp": timeKey, "@timestamp": timeKey, "t": timeKey, "datetime": timeKey,
	"level": levelKey, "lvl": levelKey, "severity": levelKey, "loglevel": levelKey, "log.level": levelKey,
	"msg": textKey, "message": textKey,

	"__realtime_timestamp": timeKey, "asctime": timeKey, "time_iso8601": timeKey, "time_local": timeKey,
	"date": timeKey, "eventtime": timeKey, "log_time": timeKey, "@t": timeKey,
	"levelname": levelKey, "level_name": levelKey, "log_level": levelKey, "severity_text": levelKey,
	"severitytext": levelKey, "priority": levelKey, "s": levelKey, "@l": levelKey,
}

// columnKeys lists the keys in keyKinds that are omitted from Fields, because they have their own
// column.
var columnKeys = map[string]bool{
	"time": true, "ts": true, "timestamp": true, "@timestamp": true, "t": true, "datetime": true, "level": true,
	"lvl": true, "severity": true, "loglevel": true, "log.level": true, "msg": true, "message": true,
}

// addField adds a field to l. The value argument is the field's JSON encoding, and text is its
// unquoted form. Only the first valid time, level and message are extracted.
func (l *Line) addField(key string, value []byte, text string, isText bool, reference time.Time) {
	lower := strings.ToLower(key)
	taken := false
	switch keyKinds[lower] {
	case timeKey:
		if t, ok := Time([]byte(text), reference); ok && l.Time.IsZero() {
			l.Time, taken = t, true
		}
	case levelKey:
		if level := levelNamed(lower, text); level != "" && l.Level == "" {
			l.Level, taken = level, true
		}
	case textKey:
		if isText && l.Message == nil {
			l.Message, taken = []byte(text), true
		}
	}
	if taken && columnKeys[lower] {
		return
	}
	if lower == "log" && isText && l.Level == "" { // Docker stores a container's output under the "log" key
		l.Level = Parse([]byte(strings.TrimSuffix(text, "\n")), reference).Level
	}
	if l.Fields == nil {
		l.Fields = append(l.Fields, '{')
	} else {
		l.Fields = append(l.Fields, ',')
	}
	l.Fields = append(append(AppendText(l.Fields, key), ':'), value...)
}

// levelNamed returns the level for a field's value, or "". key must be lowercase.
func levelNamed(key, text string) string {
	switch key {
	case "priority": // syslog priority, as written by journald
		if len(text) == 1 && text[0] >= '0' && text[0] <= '7' {
			return priorities[text[0]-'0']
		}
	case "s": // MongoDB's severity field, such as E or D2
		if len(text) > 2 || len(text) == 2 && !isDigit(text[1]) {
			return ""
		}
	}
	if len(text) > 0 && len(text) <= 2 && isCapital(text[0]) {
		return letters[text[0]]
	}
	if i := strings.IndexAny(text, "+-"); i > 0 { // Go's log/slog can add an offset, as in ERROR+4
		text = text[:i]
	}
	text = strings.ToLower(text)
	if level := levels[text]; level != "" {
		return level
	}
	return shortLevels[text]
}

func (l *Line) finish() bool {
	if l.Fields != nil {
		l.Fields = append(l.Fields, '}')
	}
	if l.Message == nil {
		l.Message = []byte{}
	}
	return true
}

// maxNesting is the maximum nesting depth of a JSON line. Deeper lines are treated as plain text.
const maxNesting = 100

// parseObject parses line as a JSON object and reports whether it succeeded.
func (l *Line) parseObject(line []byte, reference time.Time) bool {
	if !json.Valid(line) {
		return false
	}
	gelf := bytes.Contains(line, []byte(`"short_message":`))
	return EachField(line, func(key string, value []byte) {
		text := string(value)
		if value[0] == '"' {
			text = TextOfValue(value)
		}
		switch {
		case l.Level != "":
		case gelf && key == "level" && len(value) == 1 && value[0] >= '0' && value[0] <= '7':
			l.Level = priorities[value[0]-'0']
		case key == "log" && value[0] == '{': // Elastic's loggers nest the level in the "log" object
			_, level := firstNamedField(value, []string{"level"})
			l.Level = levelNamed("level", string(level))
		}
		l.addField(key, value, text, value[0] == '"', reference)
	}) && l.finish()
}

// EachField calls a callback for each field of object, which must be valid JSON. It stops and
// returns false if a value is nested too deeply.
func EachField(object []byte, take func(key string, value []byte)) bool {
	for i := 1; ; i++ { // the input is valid, so it is enough to find where each key and value ends
		i += leadingSpace(object[i:])
		if object[i] == '}' {
			return true
		}
		if object[i] == ',' {
			i += 1 + leadingSpace(object[i+1:])
		}
		key, ok := valueSize(object[i:])
		name := TextOfValue(object[i : i+key])
		i += key
		i += leadingSpace(object[i:]) + 1 // skip the colon
		i += leadingSpace(object[i:])
		size, fits := valueSize(object[i:])
		if !ok || !fits {
			return false
		}
		take(name, object[i:i+size])
		i += size - 1
	}
}

func leadingSpace(text []byte) int { return len(text) - len(bytes.TrimLeft(text, " \t\r\n")) }

// valueSize returns the length of the JSON value at the start of text, which must be valid. ok is
// false if the value is nested too deeply.
func valueSize(text []byte) (size int, ok bool) {
	depth, most := 0, 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			for i++; text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			if depth == 0 {
				return i + 1, true
			}
		case '{', '[':
			depth++
			most = max(most, depth)
		case '}', ']':
			if depth == 0 { // end of the enclosing object
				return i, true
			}
			if depth--; depth == 0 {
				return i + 1, most <= maxNesting
			}
		case ',', ':', ' ', '\t', '\r', '\n':
			if depth == 0 {
				return i, true
			}
		}
	}
	return len(text), true
}

// TextOfValue decodes a quoted JSON string, which must be valid.
func TextOfValue(quoted []byte) string {
	if inner := quoted[1 : len(quoted)-1]; bytes.IndexByte(inner, '\\') < 0 {
		return string(inner)
	}
	var s string
	_ = json.Unmarshal(quoted, &s) // cannot fail for a valid string
	return s
}

// minPairs is the minimum number of pairs in a logfmt line, because plain text can look like a
// single pair by accident.
const minPairs = 2

// parsePairs parses line as logfmt, which consists only of key=value and key="value" pairs, and
// reports whether it succeeded.
func (l *Line) parsePairs(line []byte, reference time.Time) bool {
	type pair struct{ key, value string }
	var list []pair
	for rest := bytes.TrimRight(line, " \r"); len(rest) > 0; rest = bytes.TrimLeft(rest, " ") {
		end := bytes.IndexAny(rest, "= \"")
		if end <= 0 || rest[end] != '=' {
			*l = Line{}
			return false
		}
		key := string(rest[:end])
		rest = rest[end+1:]
		if len(rest) > 0 && rest[0] == '"' {
			size := quotedLength(rest)
			if size < 0 || size < len(rest) && rest[size] != ' ' {
				*l = Line{}
				return false
			}
			list = append(list, pair{key, unquoted(rest[:size])})
			rest = rest[size:]
			continue
		}
		if end = bytes.IndexByte(rest, ' '); end < 0 {
			end = len(rest)
		}
		list = append(list, pair{key, string(rest[:end])})
		rest = rest[end:]
	}
	*l = Line{}
	if len(list) < minPairs {
		return false
	}
	for _, p := range list {
		l.addField(p.key, AppendText(nil, p.value), p.value, true, reference)
	}
	return l.finish()
}

// quotedLength returns the length of the quoted string at the start of line, including the quotes,
// or -1 if it is unterminated.
func quotedLength(line []byte) int {
	for i := 1; i < len(line); i++ {
		switch line[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return -1
}

func unquoted(quoted []byte) string {
	if json.Valid(quoted) {
		return TextOfValue(quoted)
	}
	return string(quoted[1 : len(quoted)-1]) // not valid JSON, so only strip the quotes
}
