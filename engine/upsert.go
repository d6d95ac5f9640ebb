package engine

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/planner/logical"
)

// upsertScanOptions returns the options with which an upsert reads its target. It returns nil for
// other queries, and if the target has no rows to read.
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
