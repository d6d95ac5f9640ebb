package vec

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
)

// PrepareForSharing makes an array safe for use by multiple goroutines. Arrow creates and caches
// the values array of a dictionary on first access, without locking. Concurrent first accesses
// would create two arrays and leak one.
func PrepareForSharing(a arrow.Array) {
	switch a := a.(type) {
	case *array.Dictionary:
		PrepareForSharing(a.Dictionary())
	case *array.List:
		PrepareForSharing(a.ListValues())
	case *array.Struct:
		for i := range a.NumField() {
			PrepareForSharing(a.Field(i))
		}
	}
}
