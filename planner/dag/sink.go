package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// Sink atomically writes the input columns listed in Columns to a file, using the names in Schema.
// Sharing specifies how multiple tasks cooperate on the write. With connect.InFolder, Path is a
// directory and ends with a slash.
type Sink struct {
	Path    string          `json:"path"`
	Options connect.Options `json:"options"`
	Columns []int           `json:"columns"`
	Schema  types.Schema    `json:"schema"`
	Sharing connect.Sharing `json:"sharing,omitempty"`
}

func (s *Sink) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	if err := s.checkSharing(c.stage.Tasks); err != nil {
		return nil, err
	}
	return nil, checkOutputColumns(s.Columns, s.Schema, in)
}

func (s *Sink) describe(inputNames) string {
	text := fmt.Sprintf("into '%s' (%s) [%s]", s.Path, s.Options.Format, strings.Join(s.Schema.Names(), ", "))
	if s.Sharing != "" {
		text += " " + string(s.Sharing)
	}
	return text
}

// Result returns the input columns listed in Columns to the caller.
type Result struct {
	Columns []int `json:"columns"`
}

func (s *Result) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	c.results++
	if c.stage.Tasks != 1 {
		return nil, fmt.Errorf("cannot return a result in %d tasks", c.stage.Tasks)
	}
	return nil, checkOutputColumns(s.Columns, c.g.Schema, in)
}

func (s *Result) describe(in inputNames) string { return "result " + positions(s.Columns, in.first) }
