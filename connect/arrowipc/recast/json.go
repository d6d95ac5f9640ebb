package recast

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// ToJSON converts a column of strings that the file marks as JSON to the JSON type. A string that
// is not valid JSON becomes a JSON string, and JSON null becomes NULL.
func ToJSON(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
	r := vec.Strings(a)
	out := vec.NewViewBuilder(mem, types.JSON.Arrow(), a.Len())
	defer out.Release()
	var scratch []byte
	for i := range a.Len() {
		if r.Null(i) {
			out.AppendNull()
			continue
		}
		switch v, _ := text.TrimJSON(r.At(i)); {
		case v == nil:
			scratch = text.AppendJSONString(scratch[:0], r.At(i))
			out.Append(scratch)
		case v[0] == 'n':
			out.AppendNull()
		case text.IsHeldJSON(v):
			out.Append(v)
		default:
			scratch = text.AppendHeldJSON(scratch[:0], v)
			out.Append(scratch)
		}
	}
	return out.Finish(), nil
}
