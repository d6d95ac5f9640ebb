package connect

import (
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// Describe returns a human-readable name for the column. If only some fields are read, they are
// listed, as in payload.commits{sha, author.name}.
func (c Column) Describe(name string, stored types.Schema) string {
	if c.Type == nil || c.Index < 0 || c.Index >= len(stored) {
		return name
	}
	own := c
	own.Type = nil
	whole, _ := own.TypeIn(stored)
	return name + describeParts(*c.Type, whole)
}

func describeParts(t, whole types.Type) string {
	switch {
	case t.Equal(whole):
		return ""
	case t.Kind == types.List && whole.Kind == types.List:
		return describeParts(*t.Elem, *whole.Elem)
	case t.Kind != types.Struct || whole.Kind != types.Struct:
		return " " + t.String()
	}
	fields := make([]string, len(t.Fields))
	for i, f := range t.Fields {
		fields[i] = f.Name
		for _, g := range whole.Fields {
			if g.Name == f.Name {
				fields[i] += describeParts(f.Type, g.Type)
			}
		}
	}
	if len(fields) == 1 {
		return "." + fields[0]
	}
	return "{" + strings.Join(fields, ", ") + "}"
}
