package formats

import (
	"bytes"
	"encoding/json"
	"regexp"
	"sync"
)

// DetectBinary returns the binary format whose magic bytes equal the given first bytes of a file,
// or "" if there is none.
func DetectBinary(head []byte) string {
	switch {
	case bytes.Equal(head, []byte("PAR1")):
		return "parquet"
	case bytes.Equal(head, []byte("ARROW1")):
		return "arrow"
	}
	return ""
}

// DetectByContent guesses the format of text that has no file name, based on its first lines. It
// returns "jsonl", "json" or "csv", or "text" if none of those applies. The result named certain is
// false if another line could change the guess, for example after a line that may be a CSV header.
func DetectByContent(head []byte) (format string, certain bool) {
	head = bytes.TrimLeft(head, " \t\r\n")
	if bytes.HasPrefix(head, []byte("{")) {
		return "jsonl", true
	}
	if inner, ok := bytes.CutPrefix(head, []byte("[")); ok {
		if inner = bytes.TrimLeft(inner, " \t\r\n"); bytes.HasPrefix(inner, []byte("{")) {
			return "json", true
		}
	}
	lines := bytes.SplitN(bytes.TrimRight(head, "\r\n"), []byte{'\n'}, 3)
	if bytes.HasPrefix(head, []byte("[")) && json.Valid(lines[0]) { // a log line may also start with [
		return "jsonl", true
	}
	for _, delimiter := range []string{",", ";", "\t", "|"} {
		fields := bytes.Count(lines[0], []byte(delimiter))
		if fields == 0 || !isHeader(lines[0], delimiter) {
			continue
		}
		if len(lines) == 1 {
			return "text", false
		}
		if bytes.Count(lines[1], []byte(delimiter)) >= fields {
			return "csv", true
		}
	}
	return "text", len(head) > 0
}

var columnName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^"?[\pL_][\pL\d_. -]{0,60}"?$`) })

// isHeader reports whether a line appears to contain column names.
func isHeader(line []byte, delimiter string) bool {
	seen := map[string]bool{}
	for _, name := range bytes.Split(bytes.TrimRight(line, "\r"), []byte(delimiter)) {
		if !columnName().Match(name) || seen[string(name)] {
			return false
		}
		seen[string(name)] = true
	}
	return true
}
