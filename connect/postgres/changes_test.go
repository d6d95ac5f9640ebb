package postgres

import (
	"bytes"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// FuzzChanges checks that a value survives being encoded in a split and decoded, and that decoding
// a damaged split does not panic.
func FuzzChanges(f *testing.F) {
	f.Add([]byte("text"), []byte{1, 0, 3, 'a'})
	f.Fuzz(func(t *testing.T, value, damage []byte) {
		value = append([]byte{}, value...)
		data, rows := appendChange(changesHeader([]string{"a", "b"}), [][]byte{nil, value}, true), 0
		err := decodeChanges(data, []string{"b", "a"}, func(values [][]byte, isDeleted bool) error {
			if rows++; !isDeleted || values[0] == nil || !bytes.Equal(values[0], value) || values[1] != nil {
				t.Errorf("got %q, %v", values, isDeleted)
			}
			return nil
		})
		if err != nil || rows != 1 {
			t.Errorf("got %d rows, %v", rows, err)
		}
		for _, damaged := range [][]byte{append(data, damage...), append([]byte{changesTag}, damage...)} {
			_ = decodeChanges(damaged, nil, func([][]byte, bool) error { return nil })
		}
	})
}

// FuzzValues checks that a builder appends either exactly one row or no row for each value.
func FuzzValues(f *testing.F) {
	for _, seed := range []string{"1.50", "0044-03-15 12:00:00+00 BC", `{"1",NULL}`, `\x00`, "1 mon -01:00:00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		for _, element := range []types.Type{
			types.INT16, types.DecimalOf(5, 2), types.DATE, types.TIMESTAMP, types.INTERVAL, types.BYTES, types.JSON,
		} {
			for _, column := range []types.Type{element, types.ListOf(element)} {
				b := newBuilder(column, oidBytea, false)
				ok := b.add(value)
				built := b.finish(memory.DefaultAllocator)
				if (built.Len() == 1) != ok {
					t.Errorf("%s: add returned %v, but there are %d rows", column, ok, built.Len())
				}
				built.Release()
			}
		}
	})
}
