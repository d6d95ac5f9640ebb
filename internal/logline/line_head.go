package logline

import (
	"bytes"
	"time"
)

// A lineHead is the prefix of a line before its message, which holds the timestamp, level and
// program name.
type lineHead struct {
	at      timestamp
	level   levelWord
	program []byte // syslog program name, or nil
	text    int    // offset of the message
}

// parseHead parses the prefix of a line that is neither JSON nor logfmt.
func parseHead(line []byte, reference time.Time) lineHead {
	at, _ := findStamp(line, reference)
	return parseHeadAt(line, at, reference)
}

// parseHeadAt is like parseHead for a line whose timestamp has already been found.
func parseHeadAt(line []byte, at timestamp, reference time.Time) (h lineHead) {
	from, priority := priorityOf(line)
	defer func() { h.level.level = chooseLevel(h.level.level, priority) }()
	if priority != "" && bytes.HasPrefix(line[from:], []byte("1 ")) {
		if modern, ok := syslogHead(line, from+2, reference); ok {
			return modern
		}
	}
	h.at, h.text = at, from
	if h.at.to == 0 {
		h.level = findLevel(line[from:], timestamp{}).shifted(from)
		h.text = textStart(line, from, h.level)
		return h
	}
	// allow for the process ID and role that Redis writes first
	first := h.at.from <= from+len("[Tue ") ||
		h.at.from < 16 && len(bytes.TrimLeft(line[:h.at.from], "0123456789:XCSM ")) == 0
	if !first {
		if isAccess(line, h.at) {
			h.text = h.at.to + len("] ")
			return h
		}
		h.level = findLevel(line, h.at)
		// the level comes first, as in ERROR [main] 2026-12-22 01:02:03
		if h.level.level != "" && h.level.from < h.at.from {
			h.text = textStart(line, h.at.to, levelWord{})
		}
		return h
	}
	if inner := containerTextStart(line, h.at); inner > 0 {
		within := parseHead(line[inner:], reference)
		within.at, within.text = h.at, within.text+inner
		within.level = within.level.shifted(inner)
		return within
	}
	if program, text := findProgram(line, h.at); text > 0 {
		h.program, h.text = program, text
		h.level = findLevel(line[text:], timestamp{}).shifted(text)
		h.text = textStart(line, text, h.level)
		return h
	}
	h.level = findLevel(line, h.at)
	h.text = textStart(line, afterBracket(line, h.at), h.level)
	return h
}

// AfterTime returns the part of line after its leading timestamp, or the whole line if it does not
// start with one.
func AfterTime(line []byte) []byte {
	if len(line) == 0 || line[0] != '[' && !isDigit(line[0]) && !isCapital(line[0]) {
		return line
	}
	at, _ := findStamp(line, defaultTime)
	switch {
	case at.to == 0 || at.from > 1 || at.from == 1 && line[0] != '[':
		return line
	case at.from == 1 && at.to < len(line) && line[at.to] == ']':
		at.to++
	case at.from == 1:
		return line
	}
	return bytes.TrimLeft(line[at.to:], " \t")
}

// afterBracket returns the offset after the brackets that enclose the timestamp, as in
// [2026-12-22T01:02:03Z ERROR my_app]. If there are no such brackets, it returns the end of the
// timestamp.
func afterBracket(line []byte, at timestamp) int {
	if line[0] != '[' && (at.from == 0 || line[at.from-1] != '[') {
		return at.to
	}
	rest := line[at.to:min(len(line), at.to+maxLoggerName)]
	end := bytes.IndexByte(rest, ']')
	if open := bytes.IndexByte(rest, '['); end < 0 || open >= 0 && open < end {
		return at.to
	}
	return at.to + end + 1
}

// isAccess reports whether line is from a web server's access log: ADDRESS - USER [TIME] "GET /path
// HTTP/1.1" 200 512.
func isAccess(line []byte, at timestamp) bool {
	return at.from > 0 && line[at.from-1] == '[' && bytes.HasPrefix(line[at.to:], []byte(`] "`))
}

// shifted returns w with its range moved by the given offset.
func (w levelWord) shifted(by int) levelWord {
	if w.level != "" {
		w.from, w.to = w.from+by, w.to+by
	}
	return w
}

// priorityOf parses a leading syslog priority such as <3> and returns its length and level.
func priorityOf(line []byte) (size int, level string) {
	if len(line) < 3 || line[0] != '<' {
		return 0, ""
	}
	end := bytes.IndexByte(line[:min(len(line), 5)], '>')
	if end < 2 {
		return 0, ""
	}
	n := parseNumber(line[1:end])
	if n < 0 || n > 191 {
		return 0, ""
	}
	return end + 1, priorities[n%8]
}

// chooseLevel chooses between the level in the message and the level from the syslog priority. The
// priority wins unless it is info, which is the default for programs that do not set one.
func chooseLevel(written, priority string) string {
	if priority == "" || priority == "info" && written != "" {
		return written
	}
	return priority
}

// syslogHead parses an RFC 5424 line starting at its timestamp: TIMESTAMP HOSTNAME APP-NAME PROCID
// MSGID STRUCTURED-DATA MSG.
func syslogHead(line []byte, from int, reference time.Time) (h lineHead, ok bool) {
	end := from + max(bytes.IndexByte(line[from:], ' '), 0)
	h.at, _ = findStamp(line[:end], reference)
	rest := line[end:]
	for i := range 4 {
		rest = bytes.TrimPrefix(rest, []byte{' '})
		size := bytes.IndexByte(rest, ' ')
		if size <= 0 {
			return h, false
		}
		if i == 1 && string(rest[:size]) != "-" {
			h.program = rest[:size]
		}
		rest = rest[size:]
	}
	rest = bytes.TrimPrefix(rest, []byte{' '})
	if bytes.HasPrefix(rest, []byte{'-'}) {
		rest = rest[1:]
	}
	for len(rest) > 0 && rest[0] == '[' {
		size := closingBracket(rest)
		if size < 0 {
			break
		}
		rest = rest[size:]
	}
	rest = bytes.TrimPrefix(bytes.TrimPrefix(rest, []byte{' '}), []byte("\ufeff"))
	h.text = len(line) - len(rest)
	h.level = findLevel(rest, timestamp{}).shifted(h.text)
	h.text = textStart(line, h.text, h.level)
	return h, true
}

// closingBracket returns the length of the bracketed group at the start of text, or -1 if it is
// unterminated. Brackets inside quotes are ignored.
func closingBracket(text []byte) int {
	quoted := false
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			quoted = !quoted
		case ']':
			if !quoted {
				return i + 1
			}
		}
	}
	return -1
}

// containerTextStart returns the offset of the message in a container runtime log line, which
// follows "TIME stdout F". It returns 0 for other lines.
func containerTextStart(line []byte, at timestamp) int {
	const mark = " stdout F "
	if at.from != 0 || len(line) < at.to+len(mark) {
		return 0
	}
	switch string(line[at.to : at.to+len(mark)]) {
	case " stdout F ", " stderr F ", " stdout P ", " stderr P ":
		return at.to + len(mark)
	}
	return 0
}

// findProgram parses "HOST PROGRAM[7]:" after the timestamp and returns the program name and the
// offset of the message. The offset is 0 if there is no match. To avoid false matches, the process
// ID is usually required unless the timestamp is in the traditional syslog format.
func findProgram(line []byte, at timestamp) (program []byte, text int) {
	if at.to >= len(line) || line[at.to] != ' ' {
		return nil, 0
	}
	rest := line[at.to+1:]
	host := bytes.IndexByte(rest, ' ')
	if host <= 0 || rest[0] == '[' || rest[host-1] == ':' {
		return nil, 0
	}
	tag := rest[host+1:]
	size := bytes.IndexByte(tag, ' ')
	if size < 0 {
		size = len(tag)
	}
	if size < 2 || tag[size-1] != ':' {
		return nil, 0
	}
	program = tag[:size-1]
	text = at.to + 1 + host + 1 + size
	if open := bytes.IndexByte(program, '['); open > 0 && program[len(program)-1] == ']' {
		return program[:open], min(text+1, len(line))
	}
	if isLetter(line[at.from]) || string(program) == "kernel" || string(program) == "sudo" {
		return program, min(text+1, len(line))
	}
	return nil, 0
}

// maxHeaderParts is the maximum number of prefix fields before the message.
const maxHeaderParts = 12

// textStart returns the offset of the message. Starting at the given offset, it skips the level, if
// any, as well as process IDs, thread names, logger names and source locations.
func textStart(line []byte, from int, level levelWord) int {
	if level.level != "" && level.from >= from && isHeader(line[from:level.from]) {
		from = level.to
		if from < len(line) && isDigit(line[from]) { // Skip a digit after the level name, as in DEBUG1.
			from++
		}
		// Python's logging format is WARNING:root:message.
		if from < len(line) && line[from] == ':' && from+1 < len(line) && line[from+1] != ' ' {
			if end := bytes.IndexAny(line[from+1:], ": "); end > 0 && line[from+1+end] == ':' {
				return from + 1 + end + 1
			}
		}
	} else if level.level != "" && level.from < from {
		level = levelWord{}
	}
	for range maxHeaderParts {
		size := headerPartLength(line[from:])
		if size == 0 {
			break
		}
		from += size
	}
	return from
}

// isHeader reports whether the text between a timestamp and a level looks like prefix fields rather
// than a message. It allows at most one plain word. A word is not plain if it is in brackets,
// precedes a dash, or contains punctuation or digits.
func isHeader(text []byte) bool {
	words := 0
	for range maxHeaderParts {
		text = text[len(text)-len(bytes.TrimLeft(text, " \t-|:,]")):]
		if len(text) == 0 || string(text) == "[" || string(text) == "<" || string(text) == "(" {
			return true
		}
		if text[0] == '[' || text[0] == '(' {
			end := bytes.IndexAny(text, "])")
			if end < 0 {
				return true // as in Apache's [core:error]
			}
			text = text[end+1:]
			continue
		}
		end := bytes.IndexAny(text, " \t")
		if end < 0 {
			end = len(text)
		}
		if !bytes.ContainsAny(text[:end], ".@#:/_0123456789") && string(text[:end]) != "PHP" &&
			!bytes.HasPrefix(text[end:], []byte(" -")) {
			words++
		}
		if words > 1 && !bytes.Equal(text[:end], []byte("Fatal")) {
			return false
		}
		text = text[end:]
	}
	return false
}

// maxLoggerName is the maximum length of a thread or logger name.
const maxLoggerName = 100

// headerPartLength returns the length of the prefix field or separator at the start of text, or 0
// if the message starts there.
func headerPartLength(text []byte) int {
	if len(text) == 0 {
		return 0
	}
	switch text[0] {
	case ' ', '\t', ']', '|', ':', ',', ')', '}', '>':
		return 1
	case '-', '#', '*', '.':
		if len(text) > 1 && text[1] == ' ' {
			return 2
		}
		if bytes.HasPrefix(text, []byte("-- ")) || bytes.HasPrefix(text, []byte("--- ")) {
			return 3
		}
		// nginx writes a connection number, such as *1.
		if digits := len(text[1:]) - len(bytes.TrimLeft(text[1:], "0123456789")); text[0] == '*' && digits > 0 {
			return 1 + digits
		}
		return 0
	case '[', '(':
		if end := bytes.IndexAny(text[:min(len(text), maxLoggerName)], "])"); end > 0 && end+1 < len(text) {
			return end + 1
		}
		return 0
	}
	end := bytes.IndexByte(text[:min(len(text), maxLoggerName)], ' ')
	if end <= 0 || end+1 >= len(text) {
		return 0
	}
	name, rest := text[:end], text[end+1:]
	after := bytes.TrimLeft(rest, " ")
	isLogger := isCapital(name[0]) || bytes.IndexAny(name, ".:$") > 0
	switch {
	case isLogger && (bytes.HasPrefix(after, []byte("- ")) || bytes.HasPrefix(after, []byte("-- ")) ||
		bytes.HasPrefix(after, []byte(": "))),
		// A logger name, as in "com.example.App - message" or MongoDB's "NETWORK [conn1] message".
		len(after) > 0 && after[0] == '[' && bytes.Equal(name, bytes.ToUpper(name)) && isCapital(name[0]):
		return len(text) - len(after)
	case name[end-1] == ']' && bytes.IndexByte(name, ':') > 0 && bytes.IndexByte(name, '[') < 0:
		// A klog source location, as in "reflector.go:138] message".
		return end + 1
	case name[end-1] == ':' && bytes.IndexAny(name[:end-1], ".#[") > 0 && parseNumber(name[:1]) <= 9 &&
		bytes.IndexByte(name, '/') < 0 && bytes.IndexByte(name, '(') < 0:
		// A name followed by a colon, as in "com.example.App: message" or nginx's "7#7: message".
		return end + 1
	case parseNumber(name) >= 0 && (bytes.HasPrefix(rest, []byte("--- ")) || rest[0] == '[' || isSourceLocation(rest)):
		// The prefix includes a number, as in "1 --- [main]", "0 [ERROR]" or "12
		// reflector.go:138]".
		return end + 1
	}
	return 0
}

// isSourceLocation reports whether text starts with a klog source location such as
// "reflector.go:138]".
func isSourceLocation(text []byte) bool {
	end := bytes.IndexByte(text, ' ')
	return end > 2 && text[end-1] == ']' && bytes.IndexByte(text[:end], ':') > 0
}
