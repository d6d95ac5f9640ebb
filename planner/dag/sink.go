package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// Sink writes the columns Columns to a file, all or nothing, under the names of
// Schema. Sharing is how its tasks do that together, where it may have several;
// with InFolder Path is a folder, which ends with a slash.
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

// Result hands the columns Columns to the caller.
type Result struct {
	Columns []int `json:"columns"`
}

func (s *Result) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	c.results++
	if c.stage.Tasks != 1 {
		return nil, fmt.Errorf("a result in %d tasks", c.stage.Tasks)
	}
	return nil, checkOutputColumns(s.Columns, c.g.Schema, in)
}

func (s *Result) describe(in inputNames) string { return "result " + positions(s.Columns, in.first) }
