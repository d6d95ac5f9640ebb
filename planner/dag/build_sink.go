package dag

import (
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildFinalSink adds the sink that ends the query.
func (b *builder) buildFinalSink(s *stageOutput, plan *logical.Sink) {
	if plan.Discard {
		s.addOperator(&Discard{})
		return
	}
	how, many := b.chooseSharing(s, plan.Target, plan.Input)
	if !many {
		s = b.gatherInOneTask(s)
	}
	s.addOperator(b.newSink(s, plan.Target, how, plan.Cols, plan.Schema()))
}

// buildTee sends the rows both to a stage that writes them and to the rest of the query.
func (b *builder) buildTee(n *logical.Tee) *stageOutput {
	s := b.buildWithPosition(n.Input)
	if s.hasPosition {
		s = b.gatherInOneTask(s)
	}
	how, many := b.chooseSharing(s, &n.Target, n.Input)
	tasks, edge := s.stage.Tasks, Edge{Kind: Forward}
	if !many && tasks > 1 {
		tasks, edge.Kind = 1, Gather
		if s.inFile {
			edge.Kind = BySplit
		}
	}
	to := b.addEdge(s, b.newStage(tasks), edge)
	if n.Divert != nil {
		to.addOperator(&Filter{Cond: b.bindColumns(to, expr.MustCall("is_not_null", n.Divert.Ref()))})
	}
	to.addOperator(b.newSink(to, &n.Target, how, n.Cols, n.Schema()))
	rest := b.addExchange(s, s.stage.Tasks, Edge{Kind: Forward})
	if n.Divert != nil {
		rest.addOperator(&Filter{Cond: b.bindColumns(rest, expr.MustCall("is_null", n.Divert.Ref()))})
	}
	return rest
}

func (b *builder) newSink(
	s *stageOutput, t *logical.Target, sharing connect.Sharing, cols []logical.Column, schema types.Schema,
) *Sink {
	return &Sink{Path: t.Path, Options: t.Options, Columns: b.positions(s, cols), Schema: schema, Sharing: sharing}
}

// chooseSharing decides whether all tasks of s write the target or only one does. A single task is
// used if the row order could not be restored from separate parts, if the format cannot be split,
// if there is little data, or if the file would need too many parts.
func (b *builder) chooseSharing(
	s *stageOutput, t *logical.Target, n logical.Node,
) (sharing connect.Sharing, byAllTasks bool) {
	if len(t.Options.PartitionBy) > 0 {
		return "", false
	}
	isDir := strings.HasSuffix(t.Path, "/")
	byAllTasks = s.stage.Tasks > 1 && !s.hasPosition && registry.Lookup(t.Path).WorkersWrite &&
		(isDir || t.Options.CanBeWrittenInPieces()) && (s.inFile || !b.fitsOneSplit(n))
	switch {
	case isDir:
		return connect.InFolder, byAllTasks
	case byAllTasks && s.inFile && b.splitCount(n) > maxSplitsOfOneWriter:
		return "", false
	case byAllTasks && s.inFile:
		return connect.BySplit, true
	case byAllTasks:
		return connect.ByTask, true
	}
	return "", false
}

// maxSplitsOfOneWriter limits the number of input splits when the parts of an output file
// correspond to input splits. Each part covers at least five splits, and all blocks of a file must
// fit in one Raft log entry, which holds about 30,000 blocks.
const maxSplitsOfOneWriter = 100_000

// splitCount returns the number of splits of text files that n reads.
func (b *builder) splitCount(n logical.Node) (sum int64) {
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && b.cfg.SplitBytes > 0 && s.Size > 0 && s.Options.CanBeWrittenInPieces() {
			sum += s.Size / b.cfg.SplitBytes
		}
	})
	return sum
}

// rowBytes is the assumed size in bytes of a row in a text format.
const rowBytes = 64

// fitsOneSplit reports whether the estimated output of n fits in one split.
func (b *builder) fitsOneSplit(n logical.Node) bool {
	return b.sizes.Rows(n)*rowBytes <= float64(b.cfg.SplitBytes)
}
