package kafka

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// The positions of the metadata columns, which precede the columns of the message value. Plans and
// checkpoints depend on these positions.
const (
	keyColumn = iota
	valueColumn
	headersColumn
	timestampColumn
	partitionColumn
	deletedColumn
)

var headerType = types.StructOf(
	types.Field{Name: "key", Type: types.STRING}, types.Field{Name: "value", Type: types.BYTES})

var metadataColumns = types.Schema{
	keyColumn:       {Name: "_key", Type: types.STRING},
	valueColumn:     {Name: "_value", Type: types.BYTES},
	headersColumn:   {Name: "_headers", Type: types.ListOf(headerType)},
	timestampColumn: {Name: "_timestamp", Type: types.TIMESTAMP},
	partitionColumn: {Name: "_partition", Type: types.INT},
	deletedColumn:   {Name: connector.DeletedColumn, Type: types.BOOL},
}

// metadataFor returns the metadata columns for messages with the given fields. If a field has the
// same name as a metadata column, the column gets additional leading underscores.
func metadataFor(fields types.Schema, key types.Type) types.Schema {
	columns := slices.Clone(metadataColumns)
	columns[keyColumn].Type = key
	for i := range columns {
		for slices.ContainsFunc(fields, func(f types.Field) bool {
			return strings.EqualFold(f.Name, columns[i].Name)
		}) {
			columns[i].Name = "_" + columns[i].Name
		}
	}
	return columns
}

// hasMetadataColumns reports whether a schema from a plan starts with the metadata columns.
func hasMetadataColumns(schema types.Schema) bool {
	return len(schema) >= len(metadataColumns) &&
		slices.EqualFunc(schema[:len(metadataColumns)], metadataColumns, func(have, want types.Field) bool {
			return have.Type.Equal(want.Type) || want.Type.Kind == types.String && have.Type.Kind == types.Bytes
		})
}

// buildMetadata builds one metadata column for the given rows. The column is identified by its
// position.
func buildMetadata(mem memory.Allocator, column int, t types.Type, rows []row) arrow.Array {
	switch column {
	case keyColumn:
		return buildBytes(mem, t, rows, func(r row) []byte { return r.key })
	case valueColumn:
		return buildBytes(mem, t, rows, func(r row) []byte { return r.Value })
	case headersColumn:
		return buildHeaders(mem, rows)
	case timestampColumn:
		b := vec.NewFixedBuilder[int64](mem, t.Arrow(), len(rows))
		for i, r := range rows {
			// the producer did not set a timestamp
			if b.Values[i] = r.Timestamp.UnixMicro(); r.Timestamp.UnixMilli() == -1 {
				b.Set(i)
			}
		}
		return b.Finish()
	case partitionColumn:
		return buildNumbers(mem, rows, func(r row) int64 { return int64(r.Partition) })
	}
	b := vec.NewBools(mem, len(rows))
	for i, r := range rows {
		if r.isDeleted {
			b.SetTrue(i)
		}
	}
	return b.Finish()
}

func buildNumbers(mem memory.Allocator, rows []row, value func(row) int64) arrow.Array {
	b := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), len(rows))
	for i, r := range rows {
		b.Values[i] = value(r)
	}
	return b.Finish()
}

func buildBytes[T any](mem memory.Allocator, t types.Type, items []T, value func(T) []byte) arrow.Array {
	b := vec.NewViewBuilder(mem, t.Arrow(), len(items))
	for _, item := range items {
		if v := value(item); v == nil {
			b.AppendNull()
		} else {
			b.Append(v)
		}
	}
	return b.Finish()
}

func buildHeaders(mem memory.Allocator, rows []row) arrow.Array {
	var all []kgo.RecordHeader
	ends := make([]int32, 1, len(rows)+1)
	for _, r := range rows {
		all = append(all, r.Headers...)
		ends = append(ends, int32(len(all)))
	}
	fields := []arrow.Array{
		buildBytes(mem, types.STRING, all, func(h kgo.RecordHeader) []byte {
			return []byte(strings.ToValidUTF8(h.Key, "\uFFFD"))
		}),
		buildBytes(mem, types.BYTES, all, func(h kgo.RecordHeader) []byte { return h.Value }),
	}
	defer vec.ReleaseAll(fields)
	headers := vec.NewStruct(headerType.Arrow().(*arrow.StructType), len(all), fields, nil)
	defer headers.Release()
	return vec.NewList(mem, headers, ends, nil)
}
