package listing

import (
	"fmt"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// Cells returns the rows as strings, for serialization. NULL cells are nil.
func (t *Table) Cells() [][]*string {
	out := make([][]*string, len(t.rows))
	for i, r := range t.rows {
		out[i] = make([]*string, len(r))
		for j, v := range r {
			if v == nil {
				continue
			}
			text := fmt.Sprint(v)
			if at, ok := v.(time.Time); ok {
				text = at.UTC().Format(time.RFC3339Nano)
			}
			out[i][j] = &text
		}
	}
	return out
}

// Columns converts the selected columns of a table of cells to Arrow arrays. A cell that cannot be
// converted to its column's type becomes NULL.
func Columns(mem memory.Allocator, schema types.Schema, cells [][]*string, chosen []int) []arrow.Array {
	out := make([]arrow.Array, len(chosen))
	for i, c := range chosen {
		b := array.NewBuilder(mem, schema[c].Type.Arrow())
		b.Reserve(len(cells))
		texts, isText := b.(*array.StringViewBuilder)
		for _, r := range cells {
			switch {
			case r[c] != nil && isText:
				// This fast path bypasses add(), because a recursive query can have a million rows.
				texts.AppendString(*r[c])
			case r[c] == nil || !add(b, *r[c]):
				b.AppendNull()
			}
		}
		out[i] = b.NewArray()
		b.Release()
	}
	return out
}
