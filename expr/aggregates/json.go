package aggregates

import (
	"cmp"
	"errors"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// jsonEntries returns the aggregates that build JSON.
func jsonEntries() []*Function {
	return []*Function{
		agg("json_agg", "collects all values, including NULLs, into a JSON array", "json_agg(x)", "[1,2,3]",
			"any -> JSON").withAliases("jsonb_agg", "json_group_array").withCollectedRows(collectJSON),
		agg("json_object_agg", "collects keys and values into a JSON object", "json_object_agg(concat('k', x), x)",
			`{"k1":1,"k2":2,"k3":3}`, "any, any -> JSON").withAliases("jsonb_object_agg", "json_group_object").
			withCollectedRows(collectJSON),
		agg("histogram", "JSON object that maps each distinct value to its count, in ascending order of the values",
			"histogram(x % 2)", `{"0":1,"1":2}`, "T -> JSON").withUnorderedValues(newHistogram),
	}
}

// A jsonWriter builds a column with one JSON array or object for each group.
type jsonWriter struct {
	mem      memory.Allocator
	out      *vec.ViewBuilder
	doc, key []byte
}

func newJSONWriter(c *groupedRows) *jsonWriter {
	return &jsonWriter{mem: c.mem, out: vec.NewViewBuilder(c.mem, types.JSON.Arrow(), c.groups())}
}

// startItem starts an array element if keys is nil, and otherwise an object member. It requests the
// memory for the key and for a value of the given size.
func (w *jsonWriter) startItem(keys arrow.Array, row int32, size int) error {
	if size += len(w.doc) + len(",:}"); keys != nil {
		size += vec.PrintedSize(keys, int(row))
	}
	if size > cap(w.doc) {
		size += len(w.doc) // leave room to grow
		if err := cmp.Or(vec.RequestText(w.mem, size), vec.RequestMemory(w.mem, int64(size))); err != nil {
			return err
		}
		w.doc = append(make([]byte, 0, size), w.doc...)
	}
	w.doc = append(w.doc, ',')
	if keys == nil {
		return nil
	}
	if vec.ValidityOf(keys).Null(int(row)) {
		return errors.New("the keys of a JSON object cannot be NULL")
	}
	w.key = text.AppendValue(w.key[:0], keys, int(row))
	w.doc = append(text.AppendJSONString(w.doc, w.key), ':')
	return nil
}

// endGroup encloses the items in the two brackets. A group without items is NULL.
func (w *jsonWriter) endGroup(brackets string) {
	if len(w.doc) == 0 {
		w.out.AppendNull()
		return
	}
	w.doc[0] = brackets[0] // replaces the first comma
	w.out.Append(append(w.doc, brackets[1]))
	w.doc = w.doc[:0]
}

func collectJSON(call *Call) (resultFunc, error) {
	return func(c *groupedRows) (arrow.Array, error) {
		var keys arrow.Array
		values, brackets := c.cols[len(call.Args)-1], "[]"
		if len(call.Args) == 2 {
			keys, brackets = c.cols[0], "{}"
		}
		w := newJSONWriter(c)
		defer w.out.Release()
		for g := range c.groups() {
			for _, row := range c.rows(g) {
				if err := w.startItem(keys, row, vec.PrintedSize(values, int(row))); err != nil {
					return nil, err
				}
				w.doc = text.AppendJSON(w.doc, values, int(row))
			}
			w.endGroup(brackets)
		}
		return w.out.Finish(), nil
	}, nil
}

func newHistogram(call *Call, mem memory.Allocator) (Accumulator, error) {
	v := &valueCollector{}
	v.collector = newCollector(call, func(c *groupedRows) (arrow.Array, error) {
		compare, valid := vec.Comparer(c.cols[0], c.cols[0]), vec.ValidityOf(c.cols[0])
		w := newJSONWriter(c)
		defer w.out.Release()
		for g := range c.groups() {
			for _, run := range v.runs(c, c.rows(g), compare, valid) {
				if err := w.startItem(c.cols[0], run.row, len("9223372036854775807")); err != nil {
					return nil, err
				}
				w.doc = text.AppendInt(w.doc, run.times)
			}
			w.endGroup("{}")
		}
		return w.out.Finish(), nil
	}, mem)
	return v, nil
}
