package analyze

import (
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

func (a *Analyzer) bindTee(t *boundTable, v *ast.Tee) {
	target, ok := a.bindSink(t, v.Sink, "TEE INTO")
	if !ok {
		return
	}
	tee := &logical.Tee{Input: t.node, Target: target}
	tee.Cols, tee.Names = t.scope.columns()
	t.node = tee
}

func (a *Analyzer) bindInto(t *boundTable, v *ast.Into) {
	if target, ok := a.bindSink(t, v.Sink, "INTO"); ok {
		t.target = &target
	} else {
		t.scope = &scope{poison: true}
	}
}

func (a *Analyzer) bindSink(t *boundTable, s *ast.Sink, where string) (logical.Target, bool) {
	p, ok := a.bindPath(s.Path)
	if !ok || a.rejectInView(s, "write files with "+where) {
		return logical.Target{}, false
	}
	if t.flow.kind != bounded && a.isFollowed(p) {
		a.errorf(s.Path, "write to a different location, or narrow the source's glob",
			"the query would read its own output in an endless loop")
		return logical.Target{}, false
	}
	before := len(a.diags.List)
	o := a.bindOptions(s.Options, acceptedOptions(p, forSink))
	if len(a.diags.List) > before {
		return logical.Target{}, false
	}
	at := ast.Node(s.Path)
	if len(o.PartitionBy) > 0 {
		at = s.Options
	}
	if !a.bindRoll(t, s, where, &p, &o) {
		return logical.Target{}, false
	}
	if strings.HasSuffix(p, "/") && len(o.PartitionBy) > 0 && o.Roll == "" {
		p = partition.InFolder(p, o.PartitionBy, o.Format)
	}
	if names := partition.Names(p); len(o.PartitionBy) == 0 &&
		(t.scope.poison || len(o.Key) > 0 ||
			!slices.ContainsFunc(names, func(n string) bool { return !t.scope.hasColumn(n) })) {
		o.PartitionBy = names // if the columns are unknown, the sink is bound again later
	}
	switch deletes := findOption(s.Options, "delete") != nil; {
	case len(o.Key) > 0 && where != "INTO":
		a.errorf(s.Options, "end the query with INTO", "the key option is not supported with %s", where)
		return logical.Target{}, false
	case len(o.Key) > 0 && registry.Lookup(p).Keyed:
		if !a.bindKeyedTarget(t, s.Options, &o) {
			return logical.Target{}, false
		}
	case len(o.Key) > 0:
		before := len(a.diags.List)
		if a.bindKeyedLoad(t, s, p, &o); len(a.diags.List) > before {
			return logical.Target{}, false
		}
	case deletes:
		a.errorf(s.Options, "write (key = id, delete = gone)",
			"the delete option requires the key option to identify the rows")
		return logical.Target{}, false
	}
	if len(o.PartitionBy) > 0 && t.flow.kind != bounded && o.Roll == "" {
		a.errorf(at, "write to a single file, or to a directory with (roll = '1h') for one file per hour",
			"a continuous query cannot append to partitioned files")
		return logical.Target{}, false
	}
	var columns types.Schema
	if !t.scope.poison {
		columns = t.scope.schema()
	}
	o, err := a.catalog.CheckTarget(p, o, columns)
	if err != nil {
		a.reportFileError(s.Path, err)
		return logical.Target{}, false
	}
	if matchesColumnsByName(o.Format) {
		seen := map[string]bool{}
		for _, f := range columns {
			if seen[f.Name] {
				a.errorf(s, "use RENAME or AS to make the names unique",
					"%s '%s': %s requires unique column names, but %q appears more than once",
					where, path.Base(p), o.Format, f.Name)
				return logical.Target{}, false
			}
			seen[f.Name] = true
		}
	}
	target := logical.Target{Path: p, Options: o}
	if t.flow.kind != bounded {
		a.useStream().sinks[p] = boundSink{s, Output{target, columns}}
	}
	return target, true
}

// checkStreamTarget checks that a target suits the kind of rows that it receives. It returns false
// after an error.
func (a *Analyzer) checkStreamTarget(t incremental.Target) bool {
	sink, ok := a.stream.sinks[t.Path]
	if !ok { // the target is an upsert, which was already checked as a bounded target
		return true
	}
	o := t.Options
	if !registry.Lookup(t.Path).Files {
		return a.checkConnectorTarget(sink.at, t)
	}
	if o.Roll != "" && !a.checkRolledTarget(sink.at, t) {
		return false
	}
	if t.Updating {
		a.stream.MayRestart = a.stream.MayRestart || strings.EqualFold(o.Mode, "replace")
		return true
	}
	if a.stream.Restart = a.stream.Restart || strings.EqualFold(o.Mode, "replace"); o.Mode == "" && o.Roll == "" {
		a.stream.Appends = append(a.stream.Appends, t.Path)
	}
	o.Mode = t.Mode
	if _, err := a.catalog.CheckTarget(t.Path, o, sink.output.Schema); err != nil {
		a.reportFileError(sink.at.Path, err)
		return false
	}
	return true
}

// matchesColumnsByName reports whether format identifies columns by name rather than by position.
func matchesColumnsByName(format string) bool {
	switch format {
	case "json", "jsonl", "parquet", "arrow":
		return true
	}
	return false
}
