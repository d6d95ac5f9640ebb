package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Project computes one output column for each expression.
type Project struct {
	Exprs []Expr   `json:"exprs"`
	Names []string `json:"names"`
}

func (s *Project) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if len(s.Names) != len(s.Exprs) {
		return nil, fmt.Errorf("got %d names for %d columns", len(s.Names), len(s.Exprs))
	}
	return checkExprs(s.Exprs, in)
}

func (s *Project) describe(inputNames) string {
	list := make([]string, len(s.Exprs))
	for i, e := range s.Exprs {
		list[i] = expr.String(e.Expr)
		if list[i] != s.Names[i] {
			list[i] += " AS " + s.Names[i]
		}
	}
	return "project " + strings.Join(list, ", ")
}

func (s *Project) columnNames(inputNames) []string { return s.Names }
