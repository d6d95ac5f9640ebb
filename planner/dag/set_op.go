package dag

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// Union outputs the rows of all its inputs. If InOrder is set, it reads the inputs one after
// another.
type Union struct {
	InOrder bool `json:"in_order,omitempty"`
}

func (s *Union) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	return in, c.checkSameInputs()
}

func (s *Union) describe(inputNames) string {
	if s.InOrder {
		return "union in order"
	}
	return "union"
}

// SetOp computes the INTERSECT of two inputs, or their EXCEPT if Except is set. If All is set,
// duplicates are preserved.
type SetOp struct {
	Except bool `json:"except,omitempty"`
	All    bool `json:"all,omitempty"`
}

func (s *SetOp) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	return in, c.checkSameInputs()
}

func (s *SetOp) describe(inputNames) string {
	text := "intersect"
	if s.Except {
		text = "except"
	}
	if s.All {
		text += " all"
	}
	return text
}

func (c *graphChecker) checkSameInputs() error {
	for i := 1; i < len(c.inputs); i++ {
		if err := checkSameTypes(c.inputs[0], c.inputs[i]); err != nil {
			return fmt.Errorf("input %d: %w", i, err)
		}
	}
	return nil
}
