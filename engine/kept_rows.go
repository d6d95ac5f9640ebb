package engine

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/logical"
)

// keptRows returns the number of existing rows that an INSERT rewrites. Inserting into a Parquet
// file rewrites the whole file.
func keptRows(plan *logical.Sink) (rows int64) {
	if plan.Target == nil || !plan.Target.KeepsRows {
		return 0
	}
	if mode, err := plan.Target.Options.WriteMode(); err != nil || mode != connect.Replace {
		return 0
	}
	both, ok := plan.Input.(*logical.SetOp)
	if !ok {
		return 0
	}
	logical.Walk(both.Parts[0], func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && s.Figures != nil {
			rows += s.Figures.Rows()
		}
	})
	return rows
}
