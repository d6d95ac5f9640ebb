package analyze

import (
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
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
	if !ok || a.refuseInView(s, "write files with "+where) {
		return logical.Target{}, false
	}
	if t.flow.kind != bounded && a.isFollowed(p) {
		a.errorf(s.Path, "write it elsewhere, or make the pattern narrower", "the query would follow what it writes itself, without end")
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
		(t.scope.poison || len(o.Key) > 0 || !slices.ContainsFunc(names, func(n string) bool { return !t.scope.hasColumn(n) })) {
		o.PartitionBy = names // if the columns are not known yet, this is bound once more when they are
	}
	switch deletes := hasOption(s.Options, "delete"); {
	case len(o.Key) > 0 && where != "INTO":
		a.errorf(s.Options, "end the query with INTO", "key is for INTO, and not for TEE")
		return logical.Target{}, false
	case len(o.Key) > 0 && !deletes && registry.Lookup(p).Keyed: // the sink finds the old rows
	case len(o.Key) > 0:
		before := len(a.diags.List)
		if a.bindKeyedLoad(t, s, p, &o); len(a.diags.List) > before {
			return logical.Target{}, false
		}
	case deletes:
		a.errorf(s.Options, "write (key = id, delete = gone)", "delete needs a key, by which the rows to remove are found")
		return logical.Target{}, false
	}
	if len(o.PartitionBy) > 0 && t.flow.kind != bounded && o.Roll == "" {
		a.errorf(at, "write into one file, or a folder with (roll = '1h') for a file each hour", "a file for each value of a column cannot be extended")
		return logical.Target{}, false
	}
	if t.flow.kind != bounded && t.flow.kind != kept && o.Mode == "" && o.Roll == "" {
		a.useStream().Appends = append(a.useStream().Appends, p)
	}
	var columns types.Schema
	if !t.scope.poison {
		columns = t.scope.schema()
	}
	o, err := a.catalog.CheckTarget(p, a.withStreamMode(t, o), columns)
	if err != nil {
		a.reportFileError(s.Path, err)
		return logical.Target{}, false
	}
	if matchesColumnsByName(o.Format) {
		seen := map[string]bool{}
		for _, f := range columns {
			if seen[f.Name] {
				a.errorf(s, "give them different names with RENAME or AS",
					"%s '%s': %s needs distinct names, and two columns are called %q", where, path.Base(p), o.Format, f.Name)
				return logical.Target{}, false
			}
			seen[f.Name] = true
		}
	}
	return logical.Target{Path: p, Options: o}, true
}

func hasOption(o *ast.Options, name string) bool {
	return o != nil && slices.ContainsFunc(o.List, func(opt *ast.Option) bool { return strings.EqualFold(opt.Name.Text, name) })
}

// matchesColumnsByName reports a format that finds columns by name.
func matchesColumnsByName(format string) bool {
	switch format {
	case "json", "jsonl", "parquet", "arrow":
		return true
	}
	return false
}
