package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// Listing outputs rows that are embedded in the graph, projected to the columns in Chosen. Values
// are stored as strings, with nil for NULL.
type Listing struct {
	Name   string       `json:"name"`
	Schema types.Schema `json:"schema"`
	Cells  [][]*string  `json:"cells"`
	Chosen []int        `json:"chosen"`
}

func (s *Listing) check(c *graphChecker, _ []types.Type) ([]types.Type, error) {
	if c.stage.Tasks != 1 {
		return nil, fmt.Errorf("cannot run a listing in %d tasks", c.stage.Tasks)
	}
	if err := checkPositions(s.Chosen, len(s.Schema)); err != nil {
		return nil, err
	}
	for _, f := range s.Schema {
		t := f.Type
		if t.Kind == types.List {
			t = *t.Elem
		}
		switch t.Kind {
		case types.String, types.Bool, types.Int16, types.Int32, types.Int64, types.Float32, types.Float64,
			types.Timestamp:
		default:
			return nil, fmt.Errorf("a listing cannot have a column of type %s", f.Type)
		}
	}
	for i, r := range s.Cells {
		if len(r) != len(s.Schema) {
			return nil, fmt.Errorf("row %d of a listing has %d cells, not %d", i, len(r), len(s.Schema))
		}
	}
	out := make([]types.Type, len(s.Chosen))
	for i, c := range s.Chosen {
		out[i] = s.Schema[c].Type
	}
	return out, nil
}

func (s *Listing) describe(in inputNames) string {
	return fmt.Sprintf("%s, %d rows [%s]", s.Name, len(s.Cells), strings.Join(s.columnNames(in), ", "))
}

func (s *Listing) columnNames(inputNames) []string {
	out := make([]string, len(s.Chosen))
	for i, c := range s.Chosen {
		if c >= 0 && c < len(s.Schema) {
			out[i] = s.Schema[c].Name
		}
	}
	return out
}
