package editor

// A History stores previous inputs, oldest first.
type History interface {
	// Entries returns all entries. The caller must not modify them.
	Entries() []string
	// Add appends an entry.
	Add(text string)
}

// historyWalk tracks navigation through the history with the arrow keys. The unfinished input is
// kept as a draft after the last entry.
type historyWalk struct {
	history History
	at      int // index of the entry shown; len(entries) is the draft
	draft   string
}

func (r *historyWalk) reset() { r.at = len(r.history.Entries()) }

// step moves by one entry and returns the text to show. ok is false at either end of the history.
func (r *historyWalk) step(direction int, current string) (text string, ok bool) {
	entries := r.history.Entries()
	r.at = min(r.at, len(entries))
	to := r.at + direction
	if to < 0 || to > len(entries) {
		return "", false
	}
	if r.at == len(entries) {
		r.draft = current
	}
	r.at = to
	if to == len(entries) {
		return r.draft, true
	}
	return entries[to], true
}
