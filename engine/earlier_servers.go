package engine

import (
	"github.com/rainsql/rainsql/planner/analyze"
)

// planForEarlierServers checks whether err indicates that a server could not decode a plan. If so,
// it switches to plans that the previous release can decode, which keeps existing queries working
// during a rolling upgrade. It reports whether it made the switch.
func (cat *catalog) planForEarlierServers(err error) bool {
	if cat.forEarlierServers || !isUnknownPlan(err) {
		return false
	}
	cat.forEarlierServers = true
	return true
}

// withTypesAllServersKnow replaces the column types that the previous release does not support.
// Currently, that means replacing JSON, TIME and UUID with STRING.
func (cat *catalog) withTypesAllServersKnow(t *analyze.Table) *analyze.Table {
	if !cat.forEarlierServers || t.HasNoRows {
		return t
	}
	texts, columns := t.Schema.WithStringsForJSON().WithoutDomains(),
		t.Options.Columns.WithStringsForJSON().WithoutDomains()
	for i, f := range texts {
		if _, given, _ := columns.Index(f.Name); !given && !f.Type.Equal(t.Schema[i].Type) {
			columns = append(columns, f)
		}
	}
	t.Schema, t.Options.Columns = texts, columns
	return t
}

// disabledRules returns the names of the optimizer rules to skip.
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
