package analyze

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// rejectColumns maps the pseudo-columns that REJECTS INTO writes to their names in the target.
var rejectColumns = map[connect.Pseudo]string{
	connect.PseudoFile: "source", connect.PseudoLine: "line", connect.PseudoOffset: "position",
	connect.PseudoRejectedText: "text", connect.PseudoRejectedReason: "reason",
}

// enableRejects sets the options of a source that has REJECTS INTO. It returns false after an
// error.
func (a *Analyzer) enableRejects(s *ast.Source, o *connect.Options) bool {
	if s.Rejects == nil {
		return true
	}
	if o.OnError != "" && o.OnError != "skip" {
		a.errorf(s.Rejects, "remove the on_error option", "REJECTS INTO cannot be used with on_error = '%s'", o.OnError)
		return false
	}
	o.OnError, o.KeepsRejects = "skip", true
	return true
}

// bindRejects diverts the invalid rows of a scan to the target of REJECTS INTO. The node of t must
// be the scan. It returns false after an error.
func (a *Analyzer) bindRejects(
	t *boundTable, scan *logical.Scan, sink *ast.Sink, checked []logical.Column, isTable bool,
) bool {
	if isTable {
		a.errorf(sink, "add (snapshot = false) to follow only the new rows, or use on_error = 'skip'",
			"REJECTS INTO is not supported for a file that is followed as a table")
		return false
	}
	for _, f := range connect.RejectPseudos() {
		scan.Out = append(scan.Out, logical.ScanColumn{
			Column: a.newColumn(f.Name, f.Type), From: connect.Column{Index: -1, Pseudo: connect.Pseudo(f.Name)},
		})
	}
	rejects := &boundTable{node: scan, flow: t.flow, scope: &scope{}}
	for _, c := range scan.Out {
		if name := rejectColumns[c.From.Pseudo]; name != "" {
			rejects.scope.entries = append(rejects.scope.entries, scopeEntry{name: name, col: c.Column})
		}
	}
	target, ok := a.bindSink(rejects, sink, "REJECTS INTO")
	if !ok {
		return false
	}
	tee := &logical.Tee{Input: scan, Target: target, Divert: &scan.Out[len(scan.Out)-1].Column, Checked: checked}
	tee.Cols, tee.Names = rejects.scope.columns()
	// Without this projection, the columns that only the target needs would end up in the state of
	// a keyed source.
	kept := &logical.Project{Input: tee}
	for _, c := range scan.Columns()[:len(scan.Out)-len(connect.RejectPseudos())] {
		kept.Items = append(kept.Items, logical.Item{Column: c, Expr: c.Ref()})
	}
	t.node = kept
	return true
}
