// Package shippedlogs defines the file names and row format for the log lines that servers ship to
// the file store. It is shared by the code that writes the logs and the code that reads them.
package shippedlogs

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// These directories in the store hold the shipped log lines and each server's read positions.
const (
	Folder    = "system/logs/"
	Positions = "system/shipping/"
)

// Pattern is a glob that matches all shipped log files.
const Pattern = Folder + "**/*.jsonl"

// A Span is the period of time that one file covers: a day, an hour or ten minutes, aligned to UTC.
type Span int

// The spans, from longest to shortest.
const (
	Day Span = iota
	Hour
	Minutes
)

// Spans lists all spans, from longest to shortest.
var Spans = []Span{Day, Hour, Minutes}

var spans = [...]struct {
	layout string
	length time.Duration
}{{"2006-01-02", 24 * time.Hour}, {"2006-01-02T15", time.Hour}, {"2006-01-02T15.04", 10 * time.Minute}}

// A File identifies the stored lines of one log on one server within one span of time.
type File struct {
	Node string
	Log  string // path on the server, with forward slashes and a leading slash
	From time.Time
	Span Span
}

// NewFile returns the file for a line with the given timestamp.
func NewFile(node, log string, at time.Time, s Span) File {
	return File{Node: node, Log: log, From: at.UTC().Truncate(spans[s].length), Span: s}
}

// End returns the exclusive end of the file's span.
func (f File) End() time.Time { return f.From.Add(spans[f.Span].length) }

// Name returns the file's name in the store.
func (f File) Name() string {
	return LogFolder(f.Node, f.Log) + f.From.Format(spans[f.Span].layout) + ".jsonl"
}

// LogFolder returns the directory that holds the files of one log.
func LogFolder(node, log string) string { return Folder + node + escape(log) + "/" }

// LogPath converts a local path to the form used in File.Log.
func LogPath(path string) string {
	path = filepath.ToSlash(path)
	if !strings.HasPrefix(path, "/") { // a Windows path such as C:/logs
		path = "/" + path
	}
	return path
}

// Parse is the inverse of File.Name. ok is false if name is not the name of a shipped log file.
func Parse(name string) (f File, ok bool) {
	rest, ok := strings.CutPrefix(name, Folder)
	if !ok {
		return f, false
	}
	first, last := strings.IndexByte(rest, '/'), strings.LastIndexByte(rest, '/')
	if first <= 0 || last <= first {
		return f, false
	}
	f.Node, f.Log = rest[:first], unescape(rest[first:last])
	when, ok := strings.CutSuffix(rest[last+1:], ".jsonl")
	if !ok {
		return f, false
	}
	for _, s := range Spans {
		if at, err := time.Parse(spans[s].layout, when); err == nil {
			f.From, f.Span = at, s
			return f, true
		}
	}
	return f, false
}

// Position returns the name of the file that stores a server's read positions for the logs that
// match a glob.
func Position(node, pattern string) string { return Positions + node + escape(LogPath(pattern)) }

// escape percent-encodes the characters that are not allowed in a file name in the store.
func escape(path string) string {
	var b strings.Builder
	for i, r := range path {
		size := utf8.RuneLen(r)
		if r == utf8.RuneError {
			_, size = utf8.DecodeRuneInString(path[i:])
		}
		if r == utf8.RuneError && size == 1 || unicode.IsControl(r) || strings.ContainsRune(`%*?[]{}\:`, r) {
			for _, c := range []byte(path[i : i+size]) {
				fmt.Fprintf(&b, "%%%02X", c)
			}
			continue
		}
		b.WriteRune(r)
	}
	return b.String()
}

func unescape(name string) string {
	if !strings.Contains(name, "%") {
		return name
	}
	b := make([]byte, 0, len(name))
	for i := 0; i < len(name); i++ {
		var c byte
		if n, _ := fmt.Sscanf(name[i:min(i+3, len(name))], "%%%02X", &c); n == 1 {
			b, i = append(b, c), i+2
			continue
		}
		b = append(b, name[i])
	}
	return string(b)
}
