package hashtable

import "github.com/apache/arrow-go/v18/arrow"

// NotFound is the group that Find reports for a key that is not in the table.
const NotFound = -1

// FindOrInsert is like Insert, but returns results in the same form as Find, with NotFound instead
// of Rejected.
func (t *Table) FindOrInsert(keys []arrow.Array, n int, out []int32) error {
	groups := make([]uint32, n)
	if err := t.Insert(keys, n, groups); err != nil {
		return err
	}
	for i, g := range groups {
		out[i] = int32(g)
	}
	return nil
}

// Find writes the group of each of n rows, or NotFound, to the out slice. It adds no groups.
func (t *Table) Find(keys []arrow.Array, n int, out []int32) {
	if t.Len() == 0 || n == 0 {
		for i := range out[:n] {
			out[i] = NotFound
		}
		return
	}
	if len(keys) == 0 {
		clear(out[:n])
		return
	}
	if t.dense.on || t.dense.sparse.isEnabled() {
		t.dense.find(keys[0], out[:n])
		return
	}
	hashes := t.hash(keys, n)
	t.keyWords.setColumns(keys)
	for from := 0; from < n; {
		to := t.writeWords(from, n)
		t.findHashed(hashes[from:to], out[from:to])
		from = to
	}
}

// findHashed looks up the groups of the keys from the last call to writeWords.
func (t *Table) findHashed(hashes []uint64, out []int32) {
	for from := 0; from < len(hashes); from += probeBlock {
		t.prepareBlock(hashes, from)
		for i, end := from, min(from+probeBlock, len(hashes)); i < end; i++ {
			if i, _ = findInBlock(t, hashes, i, end, out); i < end {
				out[i] = NotFound
			}
		}
	}
}

// View returns a read-only view of the table with its own scratch buffers, so that another
// goroutine can call Find. The table must not change while the view is in use, and the view must
// not be released.
func (t *Table) View() *Table {
	view := *t
	view.lookupBuffers, view.codes, view.runs = lookupBuffers{}, codeGroups{}, keyRuns{}
	return &view
}
