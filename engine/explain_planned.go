package engine

import (
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/planner/analyze"
)

// A plannedFile is a file that a statement under EXPLAIN would write if it ran. Later statements
// may read the file.
type plannedFile struct {
	path  string
	table *analyze.Table
}

// recordPlannedFiles records the files that an explained statement would write.
func (cat *catalog) recordPlannedFiles(meaning analyze.Statement) {
	q, ok := meaning.(*analyze.Query)
	if !ok {
		return
	}
	for _, out := range analyze.Outputs(q.Plan) {
		o := connect.Options{Format: out.Options.Format, Delimiter: out.Options.Delimiter, Header: out.Options.Header}
		cat.planned = append(cat.planned, plannedFile{
			canonicalPath(out.Path), &analyze.Table{Options: o, Schema: out.Schema, Size: -1},
		})
	}
}

// plannedTable returns the table that earlier statements would have written to a path or glob, or
// nil if there is no such table.
func (cat *catalog) plannedTable(path string) *analyze.Table {
	path = canonicalPath(path)
	var found *analyze.Table
	for _, f := range cat.planned {
		switch match, err := doublestar.Match(path, f.path); {
		case f.path == path:
			found = f.table
		case err == nil && match, strings.HasSuffix(f.path, "/") && strings.HasPrefix(path, f.path),
			len(partition.Names(f.path)) > 0 && strings.HasPrefix(path, partition.Folder(f.path)):
			found = withColumnsOfBoth(found, f.table)
		}
	}
	return found
}

// withColumnsOfBoth returns a table with the union of the columns of the two given tables.
func withColumnsOfBoth(a, b *analyze.Table) *analyze.Table {
	if a == nil {
		return b
	}
	both := *a
	both.Schema = slices.Clone(a.Schema)
	for _, f := range b.Schema {
		if _, ok, _ := both.Schema.Index(f.Name); !ok {
			both.Schema = append(both.Schema, f)
		}
	}
	return &both
}

// canonicalPath normalizes a path for comparison. A directory keeps its trailing slash.
func canonicalPath(path string) string {
	full, changed := registry.Absolute(path)
	if changed && strings.HasSuffix(path, "/") {
		return full + "/"
	}
	return full
}
