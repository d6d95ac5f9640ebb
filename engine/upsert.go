package engine

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/logical"
)

// upsertScanOptions returns the options with which an upsert reads its target. It returns nil if
// the query is not an upsert or if the target has no rows to read.
func upsertScanOptions(plan *logical.Sink) (options *connect.Options) {
	if plan.Target == nil || len(plan.Target.Options.Key) == 0 {
		return nil
	}
	// The query's own sources are in a shared table, which Walk does not enter.
	logical.Walk(plan.Input, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && s.Path == partition.Pattern(plan.Target.Path) {
			o := s.Options
			o.KnownColumns = s.Schema
			options = &o
		}
	})
	return options
}

// withStyleOfTarget makes an upsert use the target's CSV dialect, and warns about formatting that
// the rewrite does not preserve. It assumes that planning has just read the target with the
// corresponding read options.
func (cat *catalog) withStyleOfTarget(path string, o connect.Options) connect.Options {
	read := connect.Options{Format: o.Format, Header: o.Header, Delimiter: o.Delimiter, Quote: o.Quote, Null: o.Null}
	read.TimeZone = o.TimeZone
	table := cat.tables[places.SourceKey(partition.Pattern(path), read)]
	if table == nil || len(table.CSVStyles) == 0 {
		return o
	}
	styles := table.CSVStyles
	var changes []string
	warn := func(change string) {
		if !slices.Contains(changes, change) {
			changes = append(changes, change)
		}
	}
	dialect := styles[0].CSVDialect
	for _, s := range styles {
		for _, change := range s.Changes {
			warn(change)
		}
		if s.CSVDialect != styles[0].CSVDialect {
			warn("converts all files to the same CSV dialect")
		}
	}
	if o.Delimiter == nil && dialect.Delimiter != "" {
		o.Delimiter = &dialect.Delimiter
	}
	if !cat.forEarlierServers {
		o.CRLF, o.BOM = dialect.CRLF, dialect.BOM
	}
	if len(changes) > 0 {
		cat.notices = append(cat.notices, path+": the upsert "+strings.Join(changes, ", and "))
	}
	return o
}
