package json_test

import (
	stdjson "encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// documents generates random rows for a random schema, with random formatting.
type documents struct {
	*rand.Rand
	wrong bool // generate some values that do not match their types
}

func (d documents) oneIn(n int) bool { return d.IntN(n) == 0 }

func (d documents) typ(depth int) types.Type {
	scalars := []types.Type{types.INT, types.FLOAT, types.STRING, types.STRING, types.BOOL, types.JSON}
	switch n := d.IntN(10); {
	case depth > 0 && n < 3:
		return types.StructOf(d.schema(1+d.IntN(5), depth-1)...)
	case depth > 0 && n < 5:
		return types.ListOf(d.typ(depth - 1))
	}
	return scalars[d.IntN(len(scalars))]
}

func (d documents) schema(fields, depth int) types.Schema {
	names := []string{"a", "id", "name", "a longer name than others", `q"u\o`, "é", ""}
	s := make(types.Schema, 0, fields)
	for _, i := range d.Perm(len(names))[:fields] {
		s = append(s, types.Field{Name: names[i], Type: d.typ(depth)})
	}
	return s
}

func (d documents) blank() string {
	return []string{"", "", "", "", "", "", " ", "\t ", " \r"}[d.IntN(9)]
}

func (d documents) text() string {
	var b strings.Builder
	b.WriteByte('"')
	for range d.IntN(d.IntN(30) + 1) {
		b.WriteString([]string{
			"a", "b", " ", "{", "]", ",", ":", "é", "😀", `\"`, `\\`, `\n`, `\u00e9`, `\ud83d\ude00`, `\/`,
		}[d.IntN(15)])
	}
	b.WriteByte('"')
	return b.String()
}

func (d documents) value(t types.Type) string {
	if d.oneIn(8) {
		return "null"
	}
	if d.wrong && d.oneIn(12) {
		return `"x!"`
	}
	switch t.Kind {
	case types.Int64:
		return fmt.Sprint(d.IntN(2000) - 1000)
	case types.Float64:
		return []string{"1", "-0.5", "2.5e3", "1E-2", "0", "0.25", "12.5"}[d.IntN(7)]
	case types.Bool:
		return fmt.Sprint(d.oneIn(2))
	case types.Json:
		return d.value(d.typ(2))
	case types.List:
		var list []string
		for range d.IntN(5) {
			list = append(list, d.blank()+d.value(*t.Elem)+d.blank())
		}
		return "[" + d.blank() + strings.Join(list, ",") + "]"
	case types.Struct:
		return d.object(t.Fields)
	}
	return d.text()
}

func (d documents) object(fields types.Schema) string {
	order := make([]int, len(fields))
	for i := range order {
		order[i] = i
	}
	if d.oneIn(5) {
		order = d.Perm(len(fields))
	}
	if d.oneIn(10) { // for duplicate keys, the last one wins
		order = append(order, order[0])
	}
	var list []string
	for _, i := range order {
		if d.oneIn(10) {
			continue
		}
		key, _ := stdjson.Marshal(fields[i].Name)
		list = append(list, d.blank()+string(key)+d.blank()+":"+d.blank()+d.value(fields[i].Type)+d.blank())
	}
	return "{" + d.blank() + strings.Join(list, ",") + "}"
}

// part returns type t with some fields removed or replaced by JSON.
func (d documents) part(t types.Type) types.Type {
	switch {
	case d.oneIn(8):
		return types.JSON
	case t.Kind == types.List:
		return types.ListOf(d.part(*t.Elem))
	case t.Kind == types.Struct:
		var fields []types.Field
		for _, f := range t.Fields {
			if !d.oneIn(3) {
				fields = append(fields, types.Field{Name: f.Name, Type: d.part(f.Type)})
			}
		}
		if len(fields) > 0 {
			return types.StructOf(fields...)
		}
	}
	return t
}

func (d documents) column(s types.Schema) connect.Column {
	c := connect.Column{Index: d.IntN(len(s))}
	t := s[c.Index].Type
	for t.Kind == types.Struct && d.oneIn(2) {
		f := t.Fields[d.IntN(len(t.Fields))]
		c.Path, t = append(c.Path, f.Name), f.Type
	}
	if d.oneIn(2) {
		t = d.part(t)
		c.Type = &t
	}
	c.AsWritten = d.oneIn(2)
	return c
}

// expected converts a value decoded by encoding/json to the value that a column of type t should
// hold.
func expected(t types.Type, v any) any {
	switch v := v.(type) {
	case stdjson.Number:
		if t.Kind == types.Json {
			return v
		}
		if t.Kind == types.Int64 {
			n, _ := v.Int64()
			return n
		}
		f, _ := v.Float64()
		return f
	case []any:
		if t.Kind == types.List {
			list := make([]any, len(v))
			for i := range v {
				list[i] = expected(*t.Elem, v[i])
			}
			return list
		}
	case map[string]any:
		if t.Kind == types.Struct {
			fields := map[string]any{}
			for _, f := range t.Fields {
				fields[f.Name] = expected(f.Type, v[f.Name])
			}
			return fields
		}
	}
	return v
}

// got converts element i of an Arrow array to a Go value.
func got(t *testing.T, typ types.Type, a arrow.Array, i int) any {
	if a.IsNull(i) {
		return nil
	}
	switch a := a.(type) {
	case *array.Int64:
		return a.Value(i)
	case *array.Float64:
		return a.Value(i)
	case *array.Boolean:
		return a.Value(i)
	case *array.StringView:
		if typ.Kind != types.Json {
			return a.Value(i)
		}
		var v any
		d := stdjson.NewDecoder(strings.NewReader(a.Value(i)))
		d.UseNumber()
		if err := d.Decode(&v); err != nil || !text.IsHeldJSON([]byte(a.Value(i))) && a.Value(i)[0] != '"' {
			t.Fatalf("JSON %s: %v", a.Value(i), err)
		}
		if v == nil {
			return nullValue
		}
		return v
	case *array.List:
		from, to := a.ValueOffsets(i)
		list := make([]any, 0, to-from)
		for j := from; j < to; j++ {
			list = append(list, got(t, *typ.Elem, a.ListValues(), int(j)))
		}
		return list
	case *array.Struct:
		fields := map[string]any{}
		for j, f := range typ.Fields {
			fields[f.Name] = got(t, f.Type, a.Field(j), i)
		}
		return fields
	}
	t.Fatalf("%T", a)
	return nil
}

// TestRandomDocuments compares whole and partial columns with the results of encoding/json.
func TestRandomDocuments(t *testing.T) {
	d := documents{Rand: rand.New(rand.NewPCG(7, 8))}
	for range 400 {
		schema := d.schema(1+d.IntN(5), 3)
		onError := []string{"", "skip", "null"}[d.IntN(3)]
		d.wrong = onError != "" && d.oneIn(2)
		rows := make([]map[string]any, d.IntN(60))
		lines := make([]string, len(rows))
		for i := range rows {
			lines[i] = d.object(schema)
			decoder := stdjson.NewDecoder(strings.NewReader(lines[i]))
			decoder.UseNumber()
			if err := decoder.Decode(&rows[i]); err != nil {
				t.Fatal(lines[i], err)
			}
		}
		format, data := "jsonl", strings.Join(lines, "\n")
		if d.oneIn(3) {
			format, data = "json", "["+strings.Join(lines, " ,\n")+"]"
		}
		o := connect.Options{OnError: onError, PlanningNotes: connect.PlanningNotes{KnownColumns: schema}}
		scan := connect.Scan{BatchRows: d.IntN(20), All: d.oneIn(2)}
		for range 1 + d.IntN(4) {
			scan.Columns = append(scan.Columns, d.column(schema))
		}
		checkRows(t, data, format, o, scan, schema, rows, int64(d.IntN(500)))
	}
}

// find returns the expected value of column c in a row, or nil and false if the value does not
// match the type.
func find(c connect.Column, schema types.Schema, row map[string]any) (v any, fits bool) {
	v = any(row)
	for i, name := range append([]string{schema[c.Index].Name}, c.Path...) {
		object, ok := v.(map[string]any)
		if !ok && v != nil {
			return nil, false
		}
		has := false
		if v, has = object[name]; has && v == nil && c.AsWritten && i == len(c.Path) {
			v = nullValue
		}
	}
	typ, _ := c.TypeIn(schema)
	if typ.Kind != types.Json && v == nullValue {
		v = nil
	}
	if !fit(typ, v) {
		return nil, false
	}
	return expected(typ, v), true
}

// isOut reports whether the scan reads any value from the row that does not match its column's
// type.
func isOut(scan connect.Scan, schema types.Schema, row map[string]any) bool {
	return slices.ContainsFunc(scan.Columns, func(c connect.Column) bool {
		_, fits := find(c, schema, row)
		return !fits
	})
}

const nullValue = "the value null"

// fit reports whether value v has strings only in the positions where type t allows them.
func fit(t types.Type, v any) bool {
	switch v := v.(type) {
	case string:
		return t.Kind == types.String || t.Kind == types.Json
	case []any:
		return t.Kind != types.List || !slices.ContainsFunc(v, func(e any) bool { return !fit(*t.Elem, e) })
	case map[string]any:
		return t.Kind != types.Struct ||
			!slices.ContainsFunc(t.Fields, func(f types.Field) bool { return !fit(f.Type, v[f.Name]) })
	}
	return true
}

func checkRows(
	t *testing.T, data, format string, o connect.Options, scan connect.Scan, schema types.Schema,
	rows []map[string]any, split int64,
) {
	t.Helper()
	src, err := json.Open(t.Context(), conntest.File{Data: []byte(data)}, "t", format, o)
	if err != nil {
		t.Fatal(err)
	}
	alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer alloc.AssertSize(t, 0)
	defer src.Close()
	scan.Alloc = alloc
	splits, err := src.Splits(split)
	if err != nil {
		t.Fatal(err)
	}
	at := 0
	for _, s := range splits {
		r, err := src.Open(t.Context(), s, scan)
		if err != nil {
			t.Fatal(err)
		}
		for {
			b, err := r.Next()
			if b == nil {
				if err.Error() != "EOF" {
					t.Fatalf("%v\n%s\n%+v", err, data, scan.Columns)
				}
				break
			}
			for i := range b.Rows {
				if o.OnError == "skip" {
					for isOut(scan, schema, rows[at]) {
						at++
					}
				}
				for j, c := range scan.Columns {
					want, _ := find(c, schema, rows[at])
					typ, _ := c.TypeIn(schema)
					if have := got(t, typ, b.Columns[j], i); !reflect.DeepEqual(have, want) {
						t.Fatalf("row %d, column %+v of %+v of %s with %+v, %s: %v, want %v\n%s",
							at, c, scan.Columns, types.StructOf(schema...), o.OnError, typ, have, want, data)
					}
				}
				at++
			}
			b.Release()
		}
		r.Close()
	}
	for o.OnError == "skip" && at < len(rows) && isOut(scan, schema, rows[at]) {
		at++
	}
	if at != len(rows) {
		t.Fatalf("%d rows, want %d", at, len(rows))
	}
}
