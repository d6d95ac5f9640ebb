package logline

import "bytes"

// Level returns the same log level as Parse, but faster.
func Level(line []byte) string {
	if len(line) == 0 {
		return ""
	}
	if level, ok := levelOfObject(line); ok {
		return level
	}
	// the line may be logfmt
	if at := bytes.IndexByte(line[:min(len(line), levelDistance)], '='); at >= 0 &&
		bytes.IndexByte(line[:at], ' ') < 0 {
		return Parse(line, defaultTime).Level
	}
	at, _ := findStamp(line, defaultTime)
	// Try the most common format: TIME LEVEL message.
	if at.from == 0 && at.to > 0 && at.to+3 < len(line) && line[at.to] == ' ' {
		rest := line[at.to+1:]
		end := 0
		for end < len(rest) && isCapital(rest[end]) {
			end++
		}
		if end < len(rest) && rest[end] == ' ' {
			if level, usual, _ := levelOf(rest[:end]); usual {
				return level
			}
		}
	}
	h := parseHeadAt(line, at, defaultTime)
	if inner, ok := parseInner(line, h); ok && inner.Level != "" {
		return inner.Level
	}
	return h.level.level
}

// levelOfObject returns the level of a JSON line. It avoids a full parse if the level has a common
// key that precedes any nested object. ok is false if the line does not start with a brace.
func levelOfObject(line []byte) (level string, ok bool) {
	if line[0] != '{' {
		return "", false
	}
	for _, key := range []string{`"level":"`, `"severity":"`, `"lvl":"`} {
		at := bytes.Index(line, []byte(key))
		if at < 0 || line[at-1] != '{' && line[at-1] != ',' && line[at-1] != ' ' ||
			bytes.IndexByte(line[1:at], '{') >= 0 {
			continue
		}
		value := line[at+len(key):]
		if end := bytes.IndexByte(value, '"'); end > 0 && end <= len("informational") {
			if level, _, _ = levelOf(value[:end]); level != "" {
				return level, true
			}
		}
	}
	return Parse(line, defaultTime).Level, true
}

// SeverePattern is an extended regular expression for finding severe log lines. When matched
// case-insensitively, it finds all lines with level warn or higher, with few false positives.
// Searching for it is much faster than parsing the level of each line.
const SeverePattern = `warn|wrn|err|ero|fail|fat|ftl|crit|sever|alert|emerg|pan|pnc|deprec|` +
	`(^|[ [])[wefc]([ ,]|[0-9]{4} )|"[wefc]"| # |^<[0-9]+>|(level|severity|priority|lvl|levelno|severity_text)"?[:=] *"?[0-9wefc]`

// levels maps common severity names, and the numeric levels of JSON loggers, to normalized levels.
var levels = map[string]string{
	"trace": "trace", "debug": "debug", "info": "info", "information": "info", "informational": "info",
	"notice": "info",
	"warn":   "warn", "warning": "warn", "error": "error", "err": "error", "severe": "error",
	"fatal": "fatal", "critical": "fatal", "crit": "fatal", "panic": "fatal", "dpanic": "fatal", "alert": "fatal",
	"emerg": "fatal", "emergency": "fatal",
	"10": "trace", "20": "debug", "30": "info", "40": "warn", "50": "error", "60": "fatal",
}

// shortLevels maps abbreviations and ambiguous words to levels. They are recognized only in
// positions where a level is expected.
var shortLevels = map[string]string{
	"fine": "debug", "finer": "debug", "finest": "trace", "config": "debug", // Java log levels
	"log": "info", "note": "info", "system": "info", "verbose": "debug", "default": "info", "deprecated": "warn",
	"success": "info", "failure": "error", "fail": "error",
	"trc": "trace", "trce": "trace", "trac": "trace", "vrb": "trace", "dbg": "debug", "dbug": "debug", "debu": "debug",
	"inf": "info", "wrn": "warn", "wrng": "warn", "eror": "error", "erro": "error",
	"ftl": "fatal", "fata": "fatal", "pnc": "fatal", "pani": "fatal", "noti": "info",
}

// priorities maps syslog severities to levels.
var priorities = [...]string{"fatal", "fatal", "fatal", "error", "warn", "info", "info", "debug"}

// letters maps single-letter levels to normalized levels.
var letters = map[byte]string{
	'T': "trace", 'V': "trace", 'D': "debug", 'I': "info", 'N': "info", 'W': "warn", 'E': "error",
	'F': "fatal", 'C': "fatal",
}

// A levelWord is a level and its byte range in a line.
type levelWord struct {
	level    string
	from, to int
}

// levelDistance is the maximum distance in bytes from the timestamp, or the start of the line, to
// the level.
const levelDistance = 128

// findLevel finds the level of a plain text line. This is the first level name near the start of
// the line that is in uppercase, in brackets, before a colon, or between field separators.
func findLevel(line []byte, at timestamp) levelWord {
	if w := findLetterLevel(line, at); w.level != "" {
		return w
	}
	end := levelDistance
	if at.from < levelDistance {
		end += at.to
	}
	line = line[:min(len(line), end)]
	for i := 0; i < len(line); {
		if i >= at.from && i < at.to {
			i = at.to
			continue
		}
		if !isLetter(line[i]) {
			i++
			continue
		}
		to := i
		for to < len(line) && isLetter(line[to]) {
			to++
		}
		if level, usual, capitals := levelOf(line[i:to]); level != "" && isLevel(line, i, to, at, usual, capitals) {
			return levelWord{level, i, to}
		}
		i = to
	}
	return levelWord{}
}

// isLevel reports whether the level name at line[from:to] is in a position where levels usually
// appear.
func isLevel(line []byte, from, to int, at timestamp, usual, capitals bool) bool {
	// The level name may be followed by a digit, as in "DEBUG1" or "trace8".
	if to < len(line) && isDigit(line[to]) && (to+1 == len(line) || !isDigit(line[to+1])) {
		to++
	}
	before, after := byte(' '), byte(' ')
	if from > 0 {
		before = line[from-1]
	}
	if to < len(line) {
		after = line[to]
	}
	if before == '=' || before == '/' || before == '_' || after == '_' || after == '=' || isDigit(before) ||
		isDigit(after) {
		return false
	}
	open := before == '[' || before == '<' || before == '(' || before == '{' || before == '|' || before == '\t'
	closed := after == ']' || after == '>' || after == ')' || after == '}' || after == '|' || after == '\t'
	switch {
	case before == ':' && closed: // Apache: [core:error]
		return true
	case open && (closed || usual && before == '['), after == '[' && capitals: // a format such as ERRO[0001]
		return true
	case after == ':':
		return usual || capitals || from == 0 || bytes.HasPrefix(line[:from], []byte("PHP ")) ||
			bytes.HasSuffix(line[:from], []byte("PHP "))
	case closed && isDigit(lastNonSpace(line[:from])): // a format such as [01:02:03 ERR]
		return capitals
	case usual && capitals:
		return true
	}
	between := bytes.HasSuffix(line[:from], []byte("- ")) && bytes.HasPrefix(line[to:], []byte(" -")) ||
		bytes.HasSuffix(line[:from], []byte("| ")) && bytes.Contains(line[to:min(len(line), to+8)], []byte(" |"))
	// Check whether this is the first word after the timestamp.
	first := at.to > 0 && at.to <= from && len(bytes.Trim(line[at.to:from], " ]\t-|")) == 0
	return between || first && after == ' ' && (capitals || usual && levelWords[string(bytes.ToLower(line[from:to]))])
}

// levelWords lists the level names that are recognized even in lowercase if they directly follow
// the timestamp. Messages rarely start with these words.
var levelWords = map[string]bool{
	"trace": true, "debug": true, "info": true, "warn": true, "warning": true, "error": true, "err": true,
	"fatal": true, "critical": true, "crit": true,
}

func lastNonSpace(text []byte) byte {
	text = bytes.TrimRight(text, " ")
	if len(text) == 0 {
		return 0
	}
	return text[len(text)-1]
}

// findLetterLevel finds a single-character level. It supports klog ("E1222 01:02:03"), Ruby ("E,
// ["), Tornado ("[E 261222"), and the levels that MongoDB, Android and Redis write after the
// timestamp.
func findLetterLevel(line []byte, at timestamp) levelWord {
	if at.to == 0 || len(line) < 3 {
		return levelWord{}
	}
	if from := at.from; from > 0 && isKlogLevel(line[from-1]) && len(line) > from+4 && line[from+4] == ' ' {
		return levelWord{letters[line[from-1]], from - 1, from}
	}
	if level := letters[line[0]]; level != "" && at.from < 8 && line[1] == ',' && line[2] == ' ' {
		return levelWord{level, 0, 2}
	}
	if level := letters[line[1]]; level != "" && line[0] == '[' && line[2] == ' ' && at.from == 3 {
		return levelWord{level, 0, 2}
	}
	if at.from > 16 {
		return levelWord{}
	}
	rest := line[at.to:]
	i := len(rest) - len(bytes.TrimLeft(rest, " 0123456789")) // Android writes process IDs before the level
	if i == 0 || i+2 >= len(rest) || rest[i+1] != ' ' {
		return levelWord{}
	}
	from := at.to + i
	if level := letters[rest[i]]; level != "" &&
		(isCapital(rest[i+2]) && isCapital(rest[min(i+3, len(rest)-1)]) || rest[i+2] == '-' || i > 6) {
		return levelWord{level, from, from + 1}
	}
	// Redis lines start like this: 7:M 22 Dec 2026 01:02:03.123 #
	if colon := bytes.IndexByte(line[:at.from], ':'); colon > 0 && isDigit(line[0]) || at.from > 0 &&
		line[0] == '[' && isDigit(line[1]) {
		if level := signs[rest[i]]; level != "" {
			return levelWord{level, from, from + 1}
		}
	}
	return levelWord{}
}

// signs maps the level symbols of Redis to levels.
var signs = map[byte]string{'.': "debug", '-': "debug", '*': "info", '#': "warn"}

// levelOf returns the level that a word denotes, or "". The boolean result is false if the word is
// from shortLevels.
func levelOf(word []byte) (level string, usual, capitals bool) {
	var lower [len("informational")]byte
	if len(word) < len("err") || len(word) > len(lower) {
		return "", false, false
	}
	capitals = true
	for i, c := range word {
		lower[i] = c | 0x20
		capitals = capitals && c != lower[i]
	}
	if level = levels[string(lower[:len(word)])]; level != "" {
		return level, true, capitals
	}
	return shortLevels[string(lower[:len(word)])], false, capitals
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func isCapital(c byte) bool { return c >= 'A' && c <= 'Z' }

func isLetterOrDigit(c byte) bool { return isLetter(c) || isDigit(c) }
