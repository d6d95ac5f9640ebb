package dag

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// Range outputs From, From+Step, … up to To, which is included only if Closed is set. Columns is 1,
// or 0 if only the number of rows is needed.
type Range struct {
	From    int64 `json:"from"`
	To      int64 `json:"to"`
	Step    int64 `json:"step"`
	Closed  bool  `json:"closed,omitempty"`
	Columns int   `json:"columns"`
}

func (s *Range) check(c *graphChecker, _ []types.Type) ([]types.Type, error) {
	if s.Step == 0 || s.Columns < 0 || s.Columns > 1 || c.stage.Tasks != 1 {
		return nil, fmt.Errorf("invalid range with step %d and %d columns in %d tasks",
			s.Step, s.Columns, c.stage.Tasks)
	}
	return []types.Type{types.INT}[:s.Columns], nil
}

func (s *Range) describe(inputNames) string {
	return fmt.Sprintf("range %d to %d step %d", s.From, s.To, s.Step)
}

func (s *Range) columnNames(inputNames) []string { return []string{"value"}[:min(1, s.Columns)] }

// Values outputs either a number of rows without columns, given by the Rows field, or an empty
// relation with the given Types.
type Values struct {
	Rows  int64        `json:"rows"`
	Types []types.Type `json:"types,omitempty"`
}

func (s *Values) check(c *graphChecker, _ []types.Type) ([]types.Type, error) {
	if s.Rows < 0 || c.stage.Tasks != 1 || s.Rows > 0 && len(s.Types) > 0 {
		return nil, fmt.Errorf("invalid values operator with %d rows", s.Rows)
	}
	return s.Types, nil
}

func (s *Values) describe(inputNames) string { return fmt.Sprintf("values: rows=%d", s.Rows) }

func (s *Values) columnNames(inputNames) []string { return make([]string, len(s.Types)) }

// Receive outputs the rows that arrive over an edge.
type Receive struct {
	Edge  int          `json:"edge"`
	Types []types.Type `json:"types"`
}

func (s *Receive) check(c *graphChecker, _ []types.Type) ([]types.Type, error) {
	e, ok := c.edges[s.Edge]
	if !ok || e.to != c.stage.ID || e.received {
		return nil, fmt.Errorf("edge %d does not lead to this stage or already has a receiver", s.Edge)
	}
	e.received = true
	c.edges[s.Edge] = e
	return s.Types, checkSameTypes(c.arriving[s.Edge], s.Types)
}

func (s *Receive) describe(inputNames) string { return fmt.Sprintf("receive edge %d", s.Edge) }
