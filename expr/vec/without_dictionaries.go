package vec

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// WithoutDictionaries returns a compact copy of an array with dictionaries decoded at any depth,
// for writing to a file.
func WithoutDictionaries(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
	switch a := a.(type) {
	case *array.Dictionary:
		codes := make([]int32, a.Len())
		null := ValidityOf(a)
		for i, c := range Codes(a) {
			codes[i] = c
			if null.Null(i) {
				codes[i] = -1
			}
		}
		values, err := Take(mem, a.Dictionary(), codes)
		if err != nil {
			return nil, err
		}
		defer values.Release()
		return Compact(mem, values)
	case *array.List, *array.Struct:
		return rebuild(mem, a, WithoutDictionaries)
	}
	return Compact(mem, a)
}
