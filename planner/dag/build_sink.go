package dag

import (
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildFinalSink ends the query with its sink.
func (b *builder) buildFinalSink(s *stageOutput, plan *logical.Sink) {
	how, many := b.chooseSharing(s, plan.Target, plan.Input)
	if !many {
		s = b.gatherInOneTask(s)
	}
	s.addOperator(b.newSink(s, plan.Target, how, plan.Cols, plan.Schema()))
}

// buildTee sends the rows two ways: to a stage that writes them, and on.
func (b *builder) buildTee(n *logical.Tee) *stageOutput {
	s := b.buildWithPosition(n.Input)
	if s.placed {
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
	to.addOperator(b.newSink(to, &n.Target, how, n.Cols, n.Schema()))
	return b.addExchange(s, s.stage.Tasks, Edge{Kind: Forward})
}

func (b *builder) newSink(s *stageOutput, t *logical.Target, sharing connect.Sharing, cols []logical.Column, schema types.Schema) *Sink {
	return &Sink{Path: t.Path, Options: t.Options, Columns: b.positions(s, cols), Schema: schema, Sharing: sharing}
}

// chooseSharing returns how a target is written: by all tasks that have the rows of a node, or by one. One task writes rows in an order that pieces
// cannot be put into, formats that cannot be divided, little data, and files that would need too many pieces.
func (b *builder) chooseSharing(s *stageOutput, t *logical.Target, n logical.Node) (sharing connect.Sharing, byAllTasks bool) {
	if len(t.Options.PartitionBy) > 0 {
		return "", false
	}
	folder := strings.HasSuffix(t.Path, "/")
	byAllTasks = s.stage.Tasks > 1 && !s.placed && registry.Lookup(t.Path).WorkersWrite && (folder || t.Options.CanBeWrittenInPieces()) && (s.inFile || !b.fitsOneSplit(n))
	switch {
	case folder:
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

// maxSplitsOfOneWriter bounds how many splits the rows come from that are written into
// one file by split. A piece is five of them or more, and all blocks of a file go
// into one entry of a cluster's log, which has room for some 30,000.
const maxSplitsOfOneWriter = 100_000

// splitCount is how many splits of text the rows of a node come from.
func (b *builder) splitCount(n logical.Node) (sum int64) {
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && b.cfg.SplitBytes > 0 && s.Size > 0 && s.Options.CanBeWrittenInPieces() {
			sum += s.Size / b.cfg.SplitBytes
		}
	})
	return sum
}

// rowBytes is the assumed size of a row of text.
const rowBytes = 64

// fitsOneSplit reports that the rows of a node are, by estimate, no more than one split.
func (b *builder) fitsOneSplit(n logical.Node) bool {
	return b.sizes.Rows(n)*rowBytes <= float64(b.cfg.SplitBytes)
}
