package engine_test

import (
	"errors"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// TestRowsOfClientAreNotStored fails each store call in turn while a client uploads more rows than
// fit in a small block. No file may appear.
func TestRowsOfClientAreNotStored(t *testing.T) {
	s := newStoredStream(t, "")
	b := array.NewInt64Builder(memory.DefaultAllocator)
	for i := range int64(2000) {
		b.Append(i * i * i * 7919)
	}
	rows := b.NewArray()
	for at, failed := 1, true; failed; at++ {
		failed = false
		s.gate.SetGate(func(n int, _ string) error {
			if n != at {
				return nil
			}
			failed = true
			return errBroken
		})
		sink, err := s.engine().NewSession(nil).StoreRows(t.Context(), "sent.parquet",
			types.Schema{{Name: "n", Type: types.INT}})
		if err == nil {
			err = errors.Join(sink.Write([]arrow.Array{rows}, rows.Len()), sink.Commit())
		}
		if there := len(s.names("")) > 0; errors.Is(err, errBroken) != failed || there == failed {
			t.Errorf("call %d fails: %t, %v, and the file is there: %t", at, failed, err, there)
		}
	}
	empty := types.Schema{{Name: "n", Type: types.StructOf()}}
	if _, err := s.engine().NewSession(nil).StoreRows(t.Context(), "odd.parquet", empty); err == nil {
		t.Error("Parquet takes a STRUCT without fields")
	}
}
