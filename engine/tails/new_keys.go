package tails

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/logs"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// A newKeyWatcher reports JSON keys that first appear after a query has started. The query's
// columns are fixed, so the values of these keys are ignored.
type newKeyWatcher struct {
	columns types.Schema
	notice  func(string)
	known   map[string]bool // keys that were already reported
	next    time.Time       // time of the next check
}

// Limits on the search for new keys. Sampling keeps it cheap, and a key that persists will be seen
// eventually.
const (
	keyCheckInterval = time.Second
	maxKeyCheckBytes = 16 << 10
	maxKnownKeys     = 100
)

// checkFirstRows checks the first rows of a range for new keys.
func (k *newKeyWatcher) checkFirstRows(in scan.Input, p FileRange, o connect.Options, now time.Time) {
	if !slices.Contains([]string{"json", "jsonl", "logfmt"}, formats.WithoutCompression(o.Format)) ||
		now.Before(k.next) || len(k.known) >= maxKnownKeys || p.Empty() {
		return
	}
	k.next = now.Add(keyCheckInterval)
	rows := make([]byte, min(p.To-p.From, maxKeyCheckBytes))
	n, _ := in.ReadAt(rows, p.From) // the row reader reports any error
	found := map[string]bool{}
	for row := range jsonObjects(rows[:n], formats.WithoutCompression(o.Format)) {
		for key := range row {
			if _, ok, _ := k.columns.Index(key); !ok && !k.known[key] {
				found[key] = true
			}
		}
	}
	if len(found) == 0 {
		return
	}
	if k.known == nil {
		k.known = map[string]bool{}
	}
	maps.Copy(k.known, found)
	keys := slices.Sorted(maps.Keys(found))
	k.notice(fmt.Sprintf("%s has new keys, which are ignored: %s; add columns = (%s TYPE) to start reading them",
		p.Name, strings.Join(keys, ", "), keys[0]))
}

// jsonObjects yields the rows in the text that are JSON objects. A row is either a line or an
// element of a JSON document.
func jsonObjects(text []byte, format string) iter.Seq[map[string]json.RawMessage] {
	return func(yield func(map[string]json.RawMessage) bool) {
		if format == "json" {
			for text = bytes.TrimLeft(text, " \t\r\n,["); len(text) > 0; text = bytes.TrimLeft(text, " \t\r\n,[") {
				row, d := map[string]json.RawMessage{}, json.NewDecoder(bytes.NewReader(text))
				if d.Decode(&row) != nil || !yield(row) {
					return
				}
				text = text[d.InputOffset():]
			}
			return
		}
		for line := range bytes.Lines(text) {
			if format == "logfmt" {
				line, _ = logs.LineAsObject(format, bytes.TrimRight(line, "\r\n"))
			}
			if row := (map[string]json.RawMessage{}); json.Unmarshal(line, &row) == nil && !yield(row) {
				return
			}
		}
	}
}
