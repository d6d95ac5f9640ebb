package engine

import (
	"github.com/rainsql/rainsql/planner/analyze"
)

// planForEarlierServers has plans made as the version before knows them if err says that a server could not read one: while the servers of a cluster
// are replaced, what ran before still runs. It returns false if the plans are such already.
func (cat *catalog) planForEarlierServers(err error) bool {
	if cat.forEarlierServers || !isUnknownPlan(err) {
		return false
	}
	cat.forEarlierServers = true
	return true
}

// withTypesAllServersKnow replaces the types of columns that servers of the version before lack: JSON becomes text.
func (cat *catalog) withTypesAllServersKnow(t *analyze.Table) *analyze.Table {
	if !cat.forEarlierServers || t.HasNoRows {
		return t
	}
	texts, columns := t.Schema.WithStringsForJSON(), t.Options.Columns.WithStringsForJSON()
	for i, f := range texts {
		if _, given, _ := columns.Index(f.Name); !given && !f.Type.Equal(t.Schema[i].Type) {
			columns = append(columns, f)
		}
	}
	t.Schema, t.Options.Columns = texts, columns
	return t
}

// disabledRules names the rules of the optimiser that are left out.
func (s *Session) disabledRules(cat *catalog) map[string]bool {
	if !cat.forEarlierServers {
		return s.engine.cfg.DisableRules
	}
	off := map[string]bool{"nested-fields": true}
	for name, is := range s.engine.cfg.DisableRules {
		off[name] = off[name] || is
	}
	return off
}
