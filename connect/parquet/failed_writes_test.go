package parquet

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// fullDisk is a write.Output that fails a chosen call and all later calls.
type fullDisk struct {
	damage.Out
	calls, at int
}

func (d *fullDisk) call() error {
	if d.calls++; d.at > 0 && d.calls >= d.at {
		return syscall.ENOSPC
	}
	return nil
}

func (d *fullDisk) Write(p []byte) (int, error) {
	if err := d.call(); err != nil {
		return 0, err
	}
	return d.Out.Write(p)
}

func (d *fullDisk) Commit() error { return errors.Join(d.call(), d.Out.Commit()) }

// TestFullDisk writes two row groups to a disk that fills up. Every later call must return the
// first error, and the file must be aborted.
func TestFullDisk(t *testing.T) {
	cols := damage.Table(t, checked(t), 4, damage.Every(), 40)
	write := func(at int) (*fullDisk, []error) {
		out := &fullDisk{at: at}
		sink, err := NewSink(out, damage.Every(), connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		sink.(*Sink).limit = 40
		return out, []error{sink.Write(cols, 40), sink.Write(cols, 40), sink.Commit(), sink.Commit()}
	}
	whole, errs := write(0)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	for at := 1; at <= whole.calls; at++ {
		out, errs := write(at)
		first := slices.IndexFunc(errs, func(err error) bool { return err != nil })
		if first < 0 || slices.ContainsFunc(errs[first:], func(err error) bool {
			return !errors.Is(err, syscall.ENOSPC)
		}) || !out.Aborted && at < whole.calls {
			t.Errorf("call %d of %d fails: %v, given up: %t", at, whole.calls, errs, out.Aborted)
		}
	}
}

// TestColumnsWithoutType writes arrays of the Arrow null type, which a query produces for untyped
// NULLs, to columns of every type.
func TestColumnsWithoutType(t *testing.T) {
	const rows = 3
	schema := damage.Every()
	cols := make([]arrow.Array, len(schema))
	for i := range cols {
		cols[i] = array.NewNull(rows)
	}
	defer vec.ReleaseAll(cols)
	src := open(t, writeTable(t, schema, cols, rows, 0), connect.Options{})
	got, err := conntest.Read(src, 0, checkedFor(t, src), conntest.Columns(src), 0)
	if err != nil || len(got.Rows) != rows {
		t.Fatalf("%d rows, %v", len(got.Rows), err)
	}
	for _, row := range got.Rows {
		if slices.ContainsFunc(row, func(cell string) bool { return cell != conntest.Null }) {
			t.Errorf("%q", row)
		}
	}
}

// TestOtherColumns checks the errors for columns that do not match the schema.
func TestOtherColumns(t *testing.T) {
	number, text := damage.Table(t, checked(t), 5, types.Schema{{Name: "a", Type: types.INT}}, 3)[0],
		damage.Table(t, checked(t), 5, types.Schema{{Name: "a", Type: types.STRING}}, 3)[0]
	inner := types.StructOf(types.Field{Name: "x", Type: types.STRING})
	for _, c := range []struct {
		typ  types.Type
		cols []arrow.Array
		want string
	}{
		{types.INT, []arrow.Array{number, number}, "got 2 columns, but the file has 1"},
		{types.INT, []arrow.Array{text}, `column "a": got an array of type string_view, expected INT`},
		{types.STRING, []arrow.Array{number}, `column "a": got an array of type int64, expected STRING`},
		{types.ListOf(types.INT), []arrow.Array{number}, `column "a": got an array of type int64, expected LIST<INT>`},
		{inner, []arrow.Array{text}, `column "a": got an array of type string_view, expected STRUCT<x STRING>`},
		{inner, damage.Table(t, checked(t), 5, types.Schema{
			{Name: "a", Type: types.StructOf(types.Field{Name: "x", Type: types.INT})},
		}, 3),
			`column "a": got an array of type int64, expected STRING`},
		{types.ListOf(inner), []arrow.Array{
			damage.Table(t, checked(t), 5, types.Schema{{Name: "a", Type: types.ListOf(types.INT)}}, 3)[0],
		}, `column "a": got an array of type int64, expected STRUCT<x STRING>`},
	} {
		var out damage.Out
		sink, err := NewSink(&out, types.Schema{{Name: "a", Type: c.typ}}, connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		err = sink.Write(c.cols, 3)
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%v, not %s", err, c.want)
		}
		if again := sink.Write([]arrow.Array{number}, 3); !errors.Is(again, err) {
			t.Errorf("and then %v", again)
		}
		if last := sink.Commit(); !errors.Is(last, err) || !out.Aborted || out.Committed {
			t.Errorf("and then %v, given up: %t", last, out.Aborted)
		}
	}
}
