package prompt

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// maxHistory is the number of entries kept when the history file is compacted.
const maxHistory = 5000

// history implements editor.History with a file that holds one JSON string per line. Concurrent
// sessions append to the same file, and each session loads the others' entries only at startup.
type history struct {
	path    string // "" if the history is not saved
	torn    bool   // the file ends with a partial line
	entries []string
}

// openHistory loads the history from path. If the file cannot be read or written, it returns an
// in-memory history along with the error.
func openHistory(path string) (*history, error) {
	h := &history{}
	if path == "" {
		return h, nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return h, err
	}
	b, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return h, err
	}
	lines := bufio.NewScanner(bytes.NewReader(b))
	lines.Buffer(nil, len(b)+1)
	for lines.Scan() {
		var text string
		if json.Unmarshal(lines.Bytes(), &text) == nil && text != "" { // skip lines truncated by a crash
			h.entries = append(h.entries, text)
		}
	}
	if len(h.entries) > 2*maxHistory {
		h.entries = h.entries[len(h.entries)-maxHistory:]
		if err := rewrite(path, h.entries); err != nil {
			return h, err
		}
	}
	h.path, h.torn = path, len(b) > 0 && b[len(b)-1] != '\n'
	return h, nil
}

// rewrite atomically replaces the history file with entries.
func rewrite(path string, entries []string) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	for _, e := range entries {
		if err == nil {
			_, err = w.Write(line(e))
		}
	}
	if err = errors.Join(err, w.Flush(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}

func line(text string) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // keep < and > readable in the file
	if e.Encode(text) != nil {
		return nil // encoding a string cannot fail
	}
	return b.Bytes()
}

// Entries implements editor.History.
func (h *history) Entries() []string { return h.entries }

// Add implements editor.History. It ignores entries that start with a space and consecutive
// duplicates.
func (h *history) Add(text string) {
	if text == "" || text[0] == ' ' || strings.TrimSpace(text) == "" {
		return
	}
	text = strings.TrimSpace(text)
	if n := len(h.entries); n > 0 && h.entries[n-1] == text {
		return
	}
	h.entries = append(h.entries, text)
	if h.path == "" {
		return
	}
	f, err := os.OpenFile(h.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return // the entry is still kept in memory
	}
	entry := line(text)
	if h.torn {
		entry = append([]byte("\n"), entry...)
	}
	_, werr := f.Write(entry) // a single write keeps concurrent sessions from interleaving their entries
	h.torn = werr != nil
	if errors.Join(werr, f.Close()) != nil {
		h.path = "" // stop saving, since the disk is probably full
	}
}
