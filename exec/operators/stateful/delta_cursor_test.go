package stateful

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/exec/state"
)

// A deltaCursor returns the same entries as a plain cursor, regardless of its source's position.
// Key 4 has too much data for the source to retain.
func TestDeltaCursorMatchesPlainCursor(t *testing.T) {
	var b state.Buffer
	for key, rows := range []int{0, 1, 3, 0, maxPassedBytes / passedEntryBytes, 2, 0} {
		for row := range rows {
			data := fmt.Appendf([]byte{byte(key)}, "%06d", row)
			if err := b.Add(state.Entry{Data: data, KeyEnd: 1, RowAt: 1, Weight: 1}); err != nil {
				t.Fatal(err)
			}
		}
	}
	plain, err := b.Sort(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	in := &input{delta: &deltaCursor{Cursor: plain.Clone()}}
	for source, done := in.changedKeys(), false; !done; source.next() {
		for key := range byte(7) {
			var got, want []string
			for in.delta.SeekKey([]byte{key}); in.delta.Next(); {
				got = append(got, string(in.delta.Entry.Data))
			}
			for plain.SeekKey([]byte{key}); plain.Next(); {
				want = append(want, string(plain.Entry.Data))
			}
			if !slices.Equal(got, want) {
				t.Errorf("after key %v, key %d has %d entries, want %d", source.last, key, len(got), len(want))
			}
		}
		done = source.key == nil
	}
}
