package csv_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// TestLeadingZeros: 007 shows that INT was a wrong guess. It is 7 where the columns are fixed.
func TestLeadingZeros(t *testing.T) {
	const data = "n,name\n1,x\n007,y\n"
	notes := connect.PlanningNotes{KnownColumns: types.Schema{{Name: "n", Type: types.INT}, {Name: "name", Type: types.STRING}}}
	if _, got, err := read(t, data, 0, connect.Options{PlanningNotes: notes}); !errors.Is(err, connect.ErrGuess) {
		t.Errorf("guessed: %q, %v", got.Rows, err)
	}
	notes.FixedColumns = true
	if _, got, err := read(t, data, 0, connect.Options{PlanningNotes: notes}); err != nil || fmt.Sprint(got.Rows) != "[[1 x] [7 y]]" {
		t.Errorf("fixed: %q, %v", got.Rows, err)
	}
}

// TestByteEscapesAreText: \x31 stands for a byte only in a column of BYTES, so it is no digit for the guess of a type.
func TestByteEscapesAreText(t *testing.T) {
	schema, got, err := read(t, "n,code\n1,\\x31\n2,\\x32\n", 0, connect.Options{})
	if err != nil || !schema[1].Type.Equal(types.STRING) || fmt.Sprint(got.Rows) != `[[1 \x31] [2 \x32]]` {
		t.Errorf("%v: %q, %v", schema, got.Rows, err)
	}
}
