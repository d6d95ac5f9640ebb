package spill

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// In memory, JSON is a STRING with a marker that the Arrow IPC format cannot represent. It is
// therefore written as a STRING, and the column's name records the original type so that the marker
// can be restored.

// layoutWithJSON rewrites the JSON parts of dt, which is an Arrow layout for type t. Those parts
// get the JSON marker if the marked flag is set, and become plain STRING otherwise. The boolean
// result reports whether t has any JSON parts.
func layoutWithJSON(dt arrow.DataType, t types.Type, marked bool) (_ arrow.DataType, has bool) {
	switch own := dt.(type) {
	case *arrow.ListType:
		if t.Kind == types.List {
			elem, has := layoutWithJSON(own.Elem(), *t.Elem, marked)
			return arrow.ListOf(elem), has
		}
	case *arrow.StructType:
		if t.Kind == types.Struct && len(t.Fields) == own.NumFields() {
			fields, any := append([]arrow.Field(nil), own.Fields()...), false
			for i := range fields {
				var has bool
				fields[i].Type, has = layoutWithJSON(fields[i].Type, t.Fields[i].Type, marked)
				any = any || has
			}
			return arrow.StructOf(fields...), any
		}
	}
	switch {
	case t.Kind != types.Json:
		return dt, false
	case marked:
		return types.JSON.Arrow(), true
	}
	return types.STRING.Arrow(), true
}
