package parquet

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
)

// A dictionaryFilter skips the dictionary-encoded pages of a chunk if the chunk's dictionary lacks
// the value that a condition requires. This helps with columns of identifiers, for which min/max
// statistics exclude nothing. The encoding of each page is checked, because writers fall back to
// another encoding if the dictionary grows too large.
type dictionaryFilter struct {
	column    storedColumn
	condition connect.Condition
	isAbsent  bool // the dictionary has been searched and lacks the value
}

// newDictionaryFilter returns the filter for the first column that is read, or nil if that column
// is not compared with a constant. Later columns get no filter, because they may not need to be
// read at all.
func (gr *groupReader) newDictionaryFilter() *dictionaryFilter {
	if len(gr.filter) == 0 {
		return nil
	}
	col := gr.cols[gr.filter[0]]
	for _, c := range gr.r.scan.Where {
		if _, moves := c.Value.(*connect.Bound); !moves && c.Index == col.index && c.Op == connect.Equal &&
			gr.r.src.leafToPrune(c) != nil && col.leaf.finish == nil {
			return &dictionaryFilter{column: col, condition: c}
		}
	}
	return nil
}

// skipExcludedPage skips the rows of the next page if the dictionary shows that none of them can
// match. It reports whether it skipped any rows.
func (gr *groupReader) skipExcludedPage() (bool, error) {
	f, first := gr.dictionary, gr.g.first+gr.g.Rows-gr.left
	if f == nil {
		return false, nil
	}
	ch := f.column.chunks[0]
	err := ch.skipDeferred()
	if err == nil {
		err = ch.begin()
	}
	if err != nil {
		return false, gr.locateError(f.column, err, first, nil)
	}
	if f.isAbsent = f.isAbsent || dictionaryLacks(ch.col, f.condition); !f.isAbsent || !isDictionary(ch.page.Encoding) {
		gr.dictionary = nil
		return false, nil
	}
	rows := ch.pageLeft
	if slices.ContainsFunc(gr.cols, func(c storedColumn) bool { return !c.leafOnly() }) {
		rows = min(rows, gr.rows) // limit the rows, because skipping a nested column buffers its levels
	}
	for _, c := range gr.cols {
		if err := c.skip(rows); err != nil {
			return false, gr.locateError(c, err, first, nil)
		}
	}
	gr.left -= int64(rows)
	return true, nil
}

// dictionaryLacks reports whether a column has a dictionary in which no value satisfies condition
// c.
func dictionaryLacks(col columnReader, c connect.Condition) bool {
	withDictionary, ok := col.(interface{ dictionaryArray() arrow.Array })
	if !ok {
		return false
	}
	values := withDictionary.dictionaryArray()
	if values == nil {
		return false
	}
	defer values.Release()
	matches := make([]bool, values.Len())
	vec.Fill(matches, true)
	applyCondition(values, c, matches)
	return !slices.Contains(matches, true)
}

// dictionaryArray returns the chunk's dictionary, or nil if the chunk has none. The caller must
// release the result.
func (c *textColumn) dictionaryArray() arrow.Array {
	if c.dict != nil {
		c.dict.Retain()
	}
	return c.dict
}

// dictionaryArray is like textColumn.dictionaryArray, but also returns nil if the values need
// conversion.
func (c *fixedColumn[T, R]) dictionaryArray() arrow.Array {
	if c.dict == nil || !c.isUnconverted() {
		return nil
	}
	c.dict.Retain()
	return newArray(c.typ.Arrow(), len(c.src.DictionaryValues()), 0, []*memory.Buffer{nil, c.dict}, nil)
}
