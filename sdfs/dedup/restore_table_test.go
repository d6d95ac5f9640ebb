package dedup

import (
	"testing"
)

// TestRestoredResults checks that RestoreTable rejects impossible results, and that sequence number
// 0 is invalid.
func TestRestoredResults(t *testing.T) {
	const codes = 3
	many := make([]uint64, Window+1)
	for i := range many {
		many[i] = uint64(i + 1)
	}
	for name, tc := range map[string]struct {
		item ClientItem
		ok   bool
	}{
		"a full window":   {ClientItem{Seqs: many[:Window], Codes: make([]byte, Window)}, true},
		"more":            {ClientItem{Seqs: many, Codes: make([]byte, Window+1)}, false},
		"the last code":   {ClientItem{Seqs: []uint64{1}, Codes: []byte{codes - 1}}, true},
		"an unknown code": {ClientItem{Seqs: []uint64{1}, Codes: []byte{codes}}, false},
		"one twice":       {ClientItem{Seqs: []uint64{1, 1}, Codes: []byte{0, 0}}, false},
	} {
		table, err := RestoreTable(0, 1, codes, func(item *ClientItem) error { *item = tc.item; return nil })
		if (err == nil) != tc.ok {
			t.Errorf("%s: %v", name, err)
		}
		if _, state := table.Lookup(99, 0, 0, 0); state != Stale {
			t.Errorf("%s: request 0 is %d", name, state)
		}
	}
}
