package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/gen/nexmark"
)

// Nexmark generates benchmark events and outputs the columns in Chosen. Its tasks take blocks of
// rows in turn.
type Nexmark struct {
	Table  nexmark.Table `json:"table"`
	Chosen []int         `json:"chosen"`
	Names  []string      `json:"names"`
}

// NexmarkBlock is the number of rows in a block. Each block counts as one split for ordering.
const NexmarkBlock = 64 << 10

func (s *Nexmark) check(_ *graphChecker, _ []types.Type) ([]types.Type, error) {
	if err := s.Table.Check(); err != nil {
		return nil, err
	}
	schema := s.Table.Schema()
	if err := checkPositions(s.Chosen, len(schema)); err != nil {
		return nil, err
	}
	if len(s.Names) != len(s.Chosen) {
		return nil, fmt.Errorf("got %d names for %d columns", len(s.Names), len(s.Chosen))
	}
	out := make([]types.Type, len(s.Chosen))
	for i, c := range s.Chosen {
		out[i] = schema[c].Type
	}
	return out, nil
}

func (s *Nexmark) describe(inputNames) string {
	return fmt.Sprintf("nexmark %s [%s]", s.Table, strings.Join(s.Names, ", "))
}

func (s *Nexmark) columnNames(inputNames) []string { return s.Names }
