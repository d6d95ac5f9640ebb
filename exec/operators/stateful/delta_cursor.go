package stateful

import (
	"bytes"

	"github.com/rainsql/rainsql/exec/state"
)

// A deltaCursor reads the epoch's changes to an input. Operators usually seek the key that a
// keySource has just read, so the cursor reuses the source's entries for that key when it can. A
// real seek would search every spilled run and read its blocks a second time.
type deltaCursor struct {
	*state.Cursor
	source   *keySource // may be nil
	pending  []state.Entry
	buffered bool // the entries come from the pending field
}

// Seek is like state.Cursor.Seek.
func (d *deltaCursor) Seek(from []byte) {
	d.buffered = false
	d.Cursor.Seek(from)
}

// SeekKey is like state.Cursor.SeekKey. The position is valid until the source advances.
func (d *deltaCursor) SeekKey(key []byte) {
	if d.pending, d.buffered = d.source.entriesOf(key); !d.buffered {
		d.Cursor.SeekKey(key)
	}
}

// Next is like state.Cursor.Next.
func (d *deltaCursor) Next() bool {
	if !d.buffered {
		return d.Cursor.Next()
	}
	if len(d.pending) == 0 {
		return false
	}
	d.Entry, d.pending = d.pending[0], d.pending[1:]
	return true
}

const (
	// maxPassedBytes bounds the memory of keySource.passed, which is not accounted for.
	maxPassedBytes = 1 << 20
	// passedEntryBytes is the overhead of an element of keySource.passed.
	passedEntryBytes = 48
)

// keepEntry adds the cursor's entry to the entries of the last key.
func (s *keySource) keepEntry() {
	if !s.keepsEntries || s.passedBytes > maxPassedBytes {
		return
	}
	s.passed = append(s.passed, s.cursor.Entry)
	s.passedBytes += passedEntryBytes + len(s.cursor.Entry.Data)
}

// entriesOf returns all entries of a key. ok is false if the source has not retained them.
func (s *keySource) entriesOf(key []byte) (_ []state.Entry, ok bool) {
	if s == nil || s.err != nil || s.cursor.Err() != nil {
		return nil, false
	}
	order := bytes.Compare(key, s.last)
	if order == 0 {
		return s.passed, s.passedBytes <= maxPassedBytes
	}
	return nil, order > 0 && (s.key == nil || bytes.Compare(key, s.key) < 0)
}
