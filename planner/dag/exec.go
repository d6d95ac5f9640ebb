package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// Exec pipes the input columns listed in Columns through an external program, using one process per
// task.
type Exec struct {
	connect.Program
	Columns []int `json:"columns"`
}

func (s *Exec) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if s.Path == "" || len(s.Out) == 0 || s.Timeout < 0 {
		return nil, fmt.Errorf("invalid exec operator: program %q with %d columns", s.Path, len(s.Out))
	}
	out := make([]types.Type, len(s.Out))
	for i, f := range s.Out {
		out[i] = f.Type
	}
	return out, checkOutputColumns(s.Columns, s.In, in)
}

func (s *Exec) describe(inputNames) string {
	return fmt.Sprintf("exec '%s' %q (%s) [%s] -> [%s]",
		s.Path, s.Args, s.Options.Format, strings.Join(s.In.Names(), ", "), strings.Join(s.Out.Names(), ", "))
}

func (s *Exec) columnNames(inputNames) []string { return s.Out.Names() }
