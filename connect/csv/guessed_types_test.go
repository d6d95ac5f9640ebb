package csv_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// TestLeadingZeros checks that the value 007 invalidates an inferred INT type, but is read as 7 if
// the column types are fixed.
func TestLeadingZeros(t *testing.T) {
	const data = "n,name\n1,x\n007,y\n"
	notes := connect.PlanningNotes{
		KnownColumns: types.Schema{{Name: "n", Type: types.INT}, {Name: "name", Type: types.STRING}},
	}
	if _, got, err := read(t, data, 0, connect.Options{PlanningNotes: notes}); !errors.Is(err, connect.ErrGuess) {
		t.Errorf("guessed: %q, %v", got.Rows, err)
	}
	notes.FixedColumns = true
	if _, got, err := read(t, data, 0, connect.Options{PlanningNotes: notes}); err != nil ||
		fmt.Sprint(got.Rows) != "[[1 x] [7 y]]" {
		t.Errorf("fixed: %q, %v", got.Rows, err)
	}
}

// TestByteEscapesAreText checks that type inference does not treat \x31 as a digit. That sequence
// is an escape only in a BYTES column.
func TestByteEscapesAreText(t *testing.T) {
	schema, got, err := read(t, "n,code\n1,\\x31\n2,\\x32\n", 0, connect.Options{})
	if err != nil || !schema[1].Type.Equal(types.STRING) || fmt.Sprint(got.Rows) != `[[1 \x31] [2 \x32]]` {
		t.Errorf("%v: %q, %v", schema, got.Rows, err)
	}
}
