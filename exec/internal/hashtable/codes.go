package hashtable

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

// If all keys are dictionary-encoded, their codes are combined into one number per row. That number
// is less than the product of the dictionary sizes. When the product is small, a row is hashed only
// if its combined code is new. The batches of a row group share their dictionaries, and therefore
// their combined codes.

// codeGroups caches the group of each combined code.
type codeGroups struct {
	values []arrow.Array // the dictionaries, retained so that their addresses are not reused
	groups []uint32      // group number plus 1; 0 if the code is new or its key is not in the table
}

func (c *codeGroups) reset() {
	vec.ReleaseAll(c.values)
	c.values = nil
}

// groupsOfCodes returns the cache for the dictionaries of the key columns, resetting it if the
// dictionaries have changed.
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

// maxJoinedCodes limits the number of possible combined codes relative to the number of rows in a
// batch. The limit is needed because the cache is discarded if the next batch has different
// dictionaries.
const maxJoinedCodes = 8

// joinedCodeCount returns the number of possible combined codes for n rows. It returns 0 if some
// key is not dictionary-encoded or there are too many combinations.
func joinedCodeCount(keys []arrow.Array, n int) int {
	size := 1
	for _, k := range keys {
		d, ok := k.(*array.Dictionary)
		if !ok {
			return 0
		}
		if size *= d.Dictionary().Len() + 1; size > maxJoinedCodes*n { // one extra code for NULL
			return 0
		}
	}
	return size
}

// groupCodes finds the groups of rows by their combined codes.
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
	var rows []int32 // one row for each new code
	for i, code := range out[done:] {
		if known[code] == 0 {
			rows = append(rows, int32(done+i))
			known[code] = Rejected // placeholder until groupNew runs
		}
	}
	if err := t.groupNew(keys, rows, out, known); err != nil {
		return err
	}
	for i, code := range out[done:] {
		out[done+i] = known[code] - 1 // subtracting 1 from 0 wraps around to Rejected
	}
	return nil
}

// mapKnownCodes replaces codes with their groups until it finds a new code. It returns the index of
// that code, or len(codes).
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

// groupNew finds and caches the groups of rows with new codes.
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

// joinCodes folds the codes of one more key column into the combined codes.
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

// valuesAt returns the decoded values of the given rows.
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
