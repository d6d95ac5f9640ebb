package hashtable

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

// Keys that all are codes of dictionaries are joined to one number a row, below the product of the dictionaries' sizes. Where that is small, a row is
// hashed only if its number is new. The batches of a row group have the same dictionaries, and so the same numbers.

// codeGroups has the groups of joined codes.
type codeGroups struct {
	values []arrow.Array // of the dictionaries, held so that their addresses stay theirs
	groups []uint32      // group + 1; 0: the code is new, or its key is not in the table
}

func (c *codeGroups) reset() {
	vec.ReleaseAll(c.values)
	c.values = nil
}

// groupsOfCodes returns the groups for the dictionaries of some keys.
func (c *codeGroups) groupsOfCodes(keys []arrow.Array, size int) []uint32 {
	same := len(c.values) == len(keys)
	for i, k := range keys {
		same = same && c.values[i].Data() == k.(*array.Dictionary).Dictionary().Data()
	}
	if same {
		return c.groups
	}
	c.reset()
	for _, k := range keys {
		values := k.(*array.Dictionary).Dictionary()
		values.Retain()
		c.values = append(c.values, values)
	}
	if cap(c.groups) < size {
		c.groups = make([]uint32, size)
	}
	c.groups = c.groups[:size]
	clear(c.groups)
	return c.groups
}

// maxJoinedCodes is how many joined codes there may be for each row of a batch: new dictionaries may come with the next one.
const maxJoinedCodes = 8

// joinedCodeCount returns how many joined codes the keys of n rows may have; 0: some are no codes, or there may be too many.
func joinedCodeCount(keys []arrow.Array, n int) int {
	size := 1
	for _, k := range keys {
		d, ok := k.(*array.Dictionary)
		if !ok {
			return 0
		}
		if size *= d.Dictionary().Len() + 1; size > maxJoinedCodes*n { // the last code is NULL's
			return 0
		}
	}
	return size
}

// groupCodes finds the groups of rows by their joined codes.
func (t *Table) groupCodes(keys []arrow.Array, size int, out []uint32) error {
	clear(out)
	for _, k := range keys {
		joinCodes(out, k.(*array.Dictionary))
	}
	known := t.codes.groupsOfCodes(keys, size)
	done := mapKnownCodes(out, known)
	if done == len(out) {
		return nil
	}
	var rows []int32 // one of each new code
	for i, code := range out[done:] {
		if known[code] == 0 {
			rows = append(rows, int32(done+i))
			known[code] = Rejected // for now
		}
	}
	if err := t.groupNew(keys, rows, out, known); err != nil {
		return err
	}
	for i, code := range out[done:] {
		out[done+i] = known[code] - 1 // missing where it is 0
	}
	return nil
}

// mapKnownCodes replaces codes by their groups up to the first that is new, and returns its place, or how many there are.
func mapKnownCodes(codes, groupOfCode []uint32) int {
	for i, code := range codes {
		group := groupOfCode[code]
		if group == 0 {
			return i
		}
		codes[i] = group - 1
	}
	return len(codes)
}

// groupNew finds the groups of rows whose codes are new, and notes them.
func (t *Table) groupNew(keys []arrow.Array, rows []int32, codes, groupOfCode []uint32) error {
	distinct := make([]arrow.Array, 0, len(keys))
	defer func() { vec.ReleaseAll(distinct) }()
	for _, k := range keys {
		values, err := t.valuesAt(k.(*array.Dictionary), rows)
		if err != nil {
			return err
		}
		distinct = append(distinct, values)
	}
	groups := make([]uint32, len(rows))
	if err := t.groupRows(distinct, len(rows), groups); err != nil {
		return err
	}
	for i, row := range rows {
		groupOfCode[codes[row]] = groups[i] + 1
	}
	return nil
}

// joinCodes adds the codes of one more key.
func joinCodes(out []uint32, d *array.Dictionary) {
	codes, null, values := vec.Codes(d), vec.ValidityOf(d), uint32(d.Dictionary().Len())
	if null.None() {
		for i, code := range codes[:len(out)] {
			out[i] = out[i]*(values+1) + uint32(code)
		}
		return
	}
	for i := range out {
		code := values
		if null.Valid(i) {
			code = uint32(codes[i])
		}
		out[i] = out[i]*(values+1) + code
	}
}

// valuesAt returns the values of some rows, without a dictionary.
func (t *Table) valuesAt(d *array.Dictionary, rows []int32) (arrow.Array, error) {
	codes, null := vec.Codes(d), vec.ValidityOf(d)
	at := make([]int32, len(rows))
	for i, row := range rows {
		at[i] = -1
		if null.Valid(int(row)) {
			at[i] = codes[row]
		}
	}
	return vec.Take(t.mem, d.Dictionary(), at)
}
