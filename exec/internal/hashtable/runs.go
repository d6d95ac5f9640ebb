package hashtable

import "github.com/rainsql/rainsql/expr/vec"

// keyRuns describes the runs of equal keys in a chunk of rows. Sorted and clustered input has long
// runs, and only the first key of each run needs to be looked up.
type keyRuns struct {
	starts []int32  // the first row of each run
	ofRow  []int32  // for each row, the index of its run
	groups []uint32 // the group of each run
}

// findOrAddRuns is like findOrAddHashed, but skips repeated keys if they are frequent. It
// overwrites the hashes and the words.
func (t *Table) findOrAddRuns(first int, hashes []uint64, out []uint32) error {
	if !hasManyRepeats(hashes) {
		return t.findOrAddHashed(first, hashes, out)
	}
	r, before := &t.runs, len(t.fresh)
	r.find(hashes, t.words, t.width)
	for run, row := range r.starts {
		hashes[run] = hashes[row]
		for k := range t.width {
			t.words[run*t.width+k] = t.words[int(row)*t.width+k]
		}
	}
	r.groups = vec.Scratch(r.groups, len(r.starts))
	if err := t.findOrAddHashed(0, hashes[:len(r.starts)], r.groups); err != nil {
		return err
	}
	for i, run := range t.fresh[before:] {
		t.fresh[before+i] = int32(first) + r.starts[run]
	}
	for row, run := range r.ofRow {
		out[row] = r.groups[run]
	}
	return nil
}

// hasManyRepeats estimates whether at least a third of the hashes equal the previous one.
func hasManyRepeats(hashes []uint64) bool {
	const sample = 64
	if len(hashes) <= sample {
		return false
	}
	repeats := 0
	for i, h := range hashes[1 : sample+1] {
		if h == hashes[i] {
			repeats++
		}
	}
	return repeats >= sample/3
}

// find divides the rows into runs. The words of a long string include its row number, so each long
// string starts a new run.
func (r *keyRuns) find(hashes, words []uint64, width int) {
	starts, ofRow := vec.Scratch(r.starts, len(hashes)+1), vec.Scratch(r.ofRow, len(hashes))
	starts[0], ofRow[0] = 0, 0
	last := 0
	for row := 1; row < len(hashes); row++ {
		difference := hashes[row] ^ hashes[row-1]
		for k := row * width; k < (row+1)*width; k++ {
			difference |= words[k] ^ words[k-width]
		}
		starts[last+1] = int32(row)
		last += int((difference | -difference) >> 63)
		ofRow[row] = int32(last)
	}
	r.starts, r.ofRow = starts[:last+1], ofRow
}
