package arrowipc

import (
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
)

// failedCommit is an output that accepts all writes but fails to commit.
type failedCommit struct{ damage.Out }

func (*failedCommit) Commit() error { return errFull }

// TestFailedWrites checks the errors for columns that do not match the schema and for an output
// whose commit fails.
func TestFailedWrites(t *testing.T) {
	number, schema := numbersAs(arrow.PrimitiveTypes.Int64, 1), types.Schema{{Name: "a", Type: types.INT}}
	for _, c := range []struct {
		cols []arrow.Array
		want string
	}{
		{[]arrow.Array{number}, errFull.Error()},
		{[]arrow.Array{number, number}, "got 2 columns, but the file has 1"},
		{[]arrow.Array{columnOf(t, arrow.PrimitiveTypes.Float64, "[1.5]")},
			`column "a": got an array of type float64, expected int64`},
	} {
		sink, err := NewSink(&failedCommit{}, schema, connect.Options{}, false)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(sink.Write(c.cols, 1), sink.Commit()); err == nil ||
			!strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
	if _, err := NewSink(&damage.Out{}, append(schema, schema...), connect.Options{}, false); err == nil ||
		!strings.Contains(err.Error(), "duplicate column names") {
		t.Errorf("two columns of one name: %v", err)
	}
}
