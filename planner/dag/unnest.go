package dag

import (
	"fmt"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Unnest outputs one row per element of List. Each row has the input columns listed in Columns,
// followed by the element.
type Unnest struct {
	List    Expr   `json:"list"`
	Name    string `json:"name"`
	Columns []int  `json:"columns"`
}

func (s *Unnest) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if s.List.Expr == nil || s.List.Type().Kind != types.List {
		return nil, fmt.Errorf("unnest requires a list")
	}
	if err := checkPositions(s.Columns, len(in)); err != nil {
		return nil, err
	}
	out := make([]types.Type, 0, len(s.Columns)+1)
	for _, at := range s.Columns {
		out = append(out, in[at])
	}
	return append(out, *s.List.Type().Elem), checkExpr(s.List.Expr, in)
}

func (s *Unnest) describe(inputNames) string {
	return "unnest " + expr.String(s.List.Expr) + " AS " + s.Name
}

func (s *Unnest) columnNames(in inputNames) []string {
	var names []string
	for _, at := range s.Columns {
		names = append(names, columnLabel(in.first, at))
	}
	return append(names, s.Name)
}
