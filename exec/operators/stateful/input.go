package stateful

import (
	"bytes"
	"context"
	"errors"
	"iter"

	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// An input is one input of an operator, together with the state that holds its earlier rows.
type input struct {
	spec   *dag.StateInput
	sorter *sorter

	// The following are set once the input has ended.
	delta   *deltaCursor  // the epoch's changes
	stored  *state.Cursor // the state before the epoch
	section *state.SectionWriter

	changed       *keySource // set by changedKeys
	storesChanges bool       // iterating over the changed keys also adds the changes to the state
}

func (in *input) open(ctx context.Context, task Task) (err error) {
	in.delta = &deltaCursor{}
	if in.delta.Cursor, err = in.sorter.buffer.Sort(ctx); err != nil {
		return err
	}
	in.section, in.stored = task.Changes.Section(in.spec.State), &state.Cursor{}
	if in.spec.State != 0 {
		in.stored, err = task.Stored.Cursor(in.spec.State)
	}
	if x := in.spec.Expiry; x != nil && err == nil {
		in.stored.SkipExpired(x.Current)
		in.section.DropExpired(x.Later)
	}
	return err
}

// storeDelta adds the epoch's changes to the state.
func (in *input) storeDelta(ctx context.Context, o *Operator) error {
	for in.delta.Seek(nil); in.delta.Next(); {
		if err := errors.Join(in.section.Add(in.delta.Entry), o.step(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// A version is an entry together with the number of copies of its row before and after the epoch.
type version struct {
	state.Entry
	before, after int64
}

// versions yields, in order, all stored or changed rows of a key.
func (in *input) versions(key []byte) iter.Seq[version] {
	return func(yield func(version) bool) {
		stored, delta := in.stored, in.delta
		stored.SeekKey(key)
		delta.SeekKey(key)
		for hasStored, hasDelta := stored.Next(), delta.Next(); hasStored || hasDelta; {
			order := -1
			if !hasStored {
				order = 1
			} else if hasDelta {
				order = bytes.Compare(stored.Entry.Data, delta.Entry.Data)
			}
			var v version
			if order <= 0 {
				v = version{stored.Entry, stored.Entry.Weight, stored.Entry.Weight}
				hasStored = stored.Next()
			}
			if order >= 0 {
				v.Entry, v.after = delta.Entry, v.after+delta.Entry.Weight
				hasDelta = delta.Next()
			}
			if !yield(v) {
				return
			}
		}
	}
}

// withWeight returns e with a different weight.
func withWeight(e state.Entry, weight int64) state.Entry {
	e.Weight = weight
	return e
}

// A keySource yields distinct keys in ascending order.
type keySource struct {
	cursor *state.Cursor
	key    []byte               // the current key; nil at the end
	last   []byte               // the key before the current one
	copyTo *state.SectionWriter // receives the entries that the cursor passes; may be nil
	err    error

	// If keepsEntries is set, the passed field holds the entries of the previous key, unless their
	// total size (passedBytes) exceeds maxPassedBytes.
	keepsEntries bool
	passed       []state.Entry
	passedBytes  int

	// When iterating over stored keys, the source scans the same key range in every key group in
	// [group, lastGroup]. The range starts at the "from" key and continues as long as the "within"
	// function returns true. Both use keys without the key group prefix.
	group, lastGroup int
	from             []byte
	within           func(key []byte) bool
}

// changedKeys returns the keys that the epoch has changed.
func (in *input) changedKeys() *keySource {
	var copyTo *state.SectionWriter
	if in.storesChanges {
		copyTo = in.section
	}
	in.changed = keysOf(in.delta.Cursor, copyTo)
	in.changed.keepsEntries, in.delta.source = true, in.changed
	return in.changed
}

func keysOf(c *state.Cursor, copyTo *state.SectionWriter) *keySource {
	s := &keySource{cursor: c.Clone(), copyTo: copyTo}
	s.cursor.Seek(nil)
	s.next()
	return s
}

// includes reports whether the key that eachKey is visiting came from this source.
func (s *keySource) includes(key []byte) bool { return bytes.Equal(s.last, key) }

// storedKeys returns the task's stored keys, starting at the "from" key and continuing while the
// "within" function returns true.
func (o *Operator) storedKeys(stored *state.Cursor, from []byte, within func(key []byte) bool) *keySource {
	s := &keySource{cursor: stored.Clone(), group: -1, from: from, within: within}
	for g := range state.KeyGroups {
		if state.Owner(byte(g), o.task.Count) == o.task.Index {
			if s.lastGroup = g; s.group < 0 {
				s.group = g
			}
		}
	}
	if o.spec.Rule == dag.Hold {
		s.lastGroup = 0
	}
	if s.group >= 0 {
		s.seekGroup()
		s.next()
	}
	return s
}

func allKeys([]byte) bool { return true }

func (s *keySource) seekGroup() { s.cursor.Seek(append([]byte{byte(s.group)}, s.from...)) }

func (s *keySource) next() {
	clear(s.passed)
	s.passed, s.passedBytes = s.passed[:0], 0
	s.keepEntry()
	for s.last, s.key = s.key, nil; s.err == nil && s.cursor.Next(); {
		if s.copyTo != nil {
			s.err = s.copyTo.Add(s.cursor.Entry)
		}
		key := s.cursor.Entry.Key()
		switch {
		case bytes.Equal(key, s.last):
			s.keepEntry()
		case s.within == nil || int(key[0]) == s.group && s.within(key[1:]):
			s.key = key
			return
		default: // skip ahead to the next key group that has entries
			if s.group = max(s.group+1, int(key[0])); s.group > s.lastGroup {
				return
			}
			s.seekGroup()
		}
	}
}

// eachKey calls f once for each key in the sources, in ascending order.
func (o *Operator) eachKey(ctx context.Context, sources []*keySource, f func(key []byte) error) (err error) {
	for err == nil {
		var key []byte
		for _, s := range sources {
			if s.key != nil && (key == nil || bytes.Compare(s.key, key) < 0) {
				key = s.key
			}
		}
		if key == nil {
			break
		}
		for _, s := range sources {
			if bytes.Equal(s.key, key) {
				s.next()
			}
		}
		if err = o.step(ctx); err == nil {
			err = f(key)
		}
	}
	for _, s := range sources {
		err = errors.Join(err, s.err, s.cursor.Err())
	}
	return err
}

// keysToVisit returns the changed keys of all inputs and, in a replay, their stored keys.
func (o *Operator) keysToVisit() (sources []*keySource) {
	for _, in := range o.inputs {
		if sources = append(sources, in.changedKeys()); o.spec.Replay {
			sources = append(sources, o.storedKeys(in.stored, nil, allKeys))
		}
	}
	return sources
}
