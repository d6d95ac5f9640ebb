package pgwire

import (
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// textTable is a column of texts.
type textTable struct {
	columns types.Schema
	batch   batch
}

func newTextTable(name string, values ...string) *textTable {
	b := array.NewStringViewBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.AppendValues(values, nil)
	return &textTable{types.Schema{{Name: name, Type: types.STRING}}, batch{columns: []arrow.Array{b.NewArray()}, rows: len(values)}}
}

func (t *textTable) release() {
	for _, c := range t.batch.columns {
		c.Release()
	}
}

func splitLines(text string) []string { return strings.Split(strings.TrimRight(text, "\n"), "\n") }
