package optimize

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/planner/logical"
)

// copiesJSONRows reports whether a plan reads JSON and writes JSON row by row. Values that the plan
// does not inspect can then be copied as raw text.
func copiesJSONRows(plan *logical.Sink) bool {
	t := plan.Target
	if t == nil || !strings.HasPrefix(t.Options.Format, "json") || t.Options.TimeZone != "" ||
		len(t.Options.PartitionBy)+len(t.Options.Key)+len(plan.Beside) > 0 {
		return false
	}
	for n := plan.Input; ; n = n.Inputs()[0] {
		switch n := n.(type) {
		case *logical.Scan:
			return canReadFields(n)
		case *logical.Filter, *logical.Project, *logical.Sort, *logical.TopK, *logical.Limit, *logical.Unnest:
		default:
			return false
		}
	}
}

// addWritten records that cols are written as JSON.
func (u columnUses) addWritten(cols []logical.Column) {
	for _, c := range cols {
		u.of(c.ID).sink = true
	}
}

// isCopy reports whether the values are only copied to the sink.
func (u *columnUse) isCopy() bool { return u.sink && !u.whole && !u.text && len(u.fields) == 0 }

// hasGivenType reports whether the query specifies the column's type in the columns option.
func hasGivenType(s *logical.Scan, c logical.ScanColumn) bool {
	_, given, _ := s.Options.Columns.Index(s.Schema[c.From.Index].Name)
	return given
}

// retypeSink updates the sink's column types and marks the copied columns as optional keys.
func (r *typeNarrower) retypeSink(plan *logical.Sink) {
	plan.Cols = r.columns(plan.Cols)
	target := *plan.Target
	target.Options.Optional = slices.Clone(target.Options.Optional)
	for i, c := range plan.Cols {
		if r.copied[c.ID] {
			target.Options.Optional = append(target.Options.Optional, plan.Names[i])
		}
	}
	plan.Target = &target
}
