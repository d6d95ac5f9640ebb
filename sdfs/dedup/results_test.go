package dedup

import "testing"

// TestWindow checks the state of a request that has been overtaken by various numbers of later
// requests.
func TestWindow(t *testing.T) {
	const id, late, code = 7, 100, 3
	for _, test := range []struct {
		past         uint64 // number of later requests applied first
		before, then RequestState
	}{
		{0, Fresh, Done},
		{Window - 1, Fresh, Done},
		{Window, Fresh, Stale},
		{Window + 1, Stale, Stale},
	} {
		var table Table
		for seq := uint64(1); seq <= late+test.past; seq++ {
			if seq != late {
				table = table.Record(id, seq, 0, 0)
			}
		}
		if _, v := table.Lookup(id, late, 0, 0); v != test.before {
			t.Errorf("%d went past: verdict %d, want %d", test.past, v, test.before)
		}
		table = table.Record(id, late, 0, code)
		if c, v := table.Lookup(id, late, 0, 0); v != test.then || v == Done && c != code {
			t.Errorf("%d went past, then it was applied: code %d, verdict %d, want %d", test.past, c, v, test.then)
		}
	}
}
