package connect_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// TestPartsOfColumns checks that a scan can omit some fields of a column, but cannot read the
// column with a different structure.
func TestPartsOfColumns(t *testing.T) {
	of := func(typ types.Type) types.Type { return types.StructOf(types.Field{Name: "a", Type: typ}) }
	for _, c := range []struct {
		stored, read types.Type
		want         bool
	}{
		{of(types.INT), of(types.JSON), true}, {of(types.INT), of(types.STRING), false},
		{types.INT, types.ListOf(types.INT), false}, {types.INT, types.StructOf(), false},
	} {
		if _, ok := (connect.Column{Type: &c.read}).TypeIn(types.Schema{{Name: "c", Type: c.stored}}); ok != c.want {
			t.Errorf("%s read as %s: %t", c.stored, c.read, ok)
		}
	}
}

func TestPseudoColumnsDiffer(t *testing.T) {
	line, file := connect.Column{
		Index: -1, Pseudo: connect.PseudoLine,
	}, connect.Column{Index: -1, Pseudo: connect.PseudoFile}
	if line.Equal(file) {
		t.Error("_line is _file")
	}
}

// TestSuggestOfManyNames checks that a list of names ends in an ellipsis only if the list is
// truncated.
func TestSuggestOfManyNames(t *testing.T) {
	var names []string
	for i := range 30 {
		names = append(names, fmt.Sprint("n", i))
		hint := connect.Suggest("something else", names)
		if isCut := strings.HasSuffix(hint, "…"); isCut == strings.Contains(hint, names[i]) {
			t.Errorf("%d names: %s", len(names), hint)
		}
	}
}
