package dag

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/logical"
)

// operatorTypes lists every Spec. Small specs that keep their input's columns are defined below.
// The remaining specs have their own files.
var operatorTypes = []operatorType{
	{"scan", 0, (*Scan)(nil)},
	{"range", 0, (*Range)(nil)},
	{"nexmark", 0, (*Nexmark)(nil)},
	{"listing", 0, (*Listing)(nil)},
	{"values", 0, (*Values)(nil)},
	{"view", 0, (*ViewScan)(nil)},
	{"receive", 0, (*Receive)(nil)},
	{"filter", 1, (*Filter)(nil)},
	{"project", 1, (*Project)(nil)},
	{"aggregate", 1, (*Aggregate)(nil)},
	{"distinct", 1, (*Distinct)(nil)},
	{"position", 1, (*Position)(nil)},
	{"sort", 1, (*Sort)(nil)},
	{"topk", 1, (*TopK)(nil)},
	{"limit", 1, (*Limit)(nil)},
	{"union", oneOrMore, (*Union)(nil)},
	{"setop", 2, (*SetOp)(nil)},
	{"join", 2, (*Join)(nil)},
	{"unnest", 1, (*Unnest)(nil)},
	{"assert", 1, (*Assert)(nil)},
	{"exec", 1, (*Exec)(nil)},
	{"window", 1, (*Window)(nil)},
	{"match", 1, (*Match)(nil)},
	{"number", 1, (*Number)(nil)},
	{"stateful", oneOrMore, (*Stateful)(nil)},
	{"chunked", 1, (*Chunked)(nil)},
	{"discard", 1, (*Discard)(nil)},
	{"sink", 1, (*Sink)(nil)},
	{"result", 1, (*Result)(nil)},
}

// buildOperator converts a logical plan node to operators. Every node type is dispatched here. An
// input built by buildNode remains distributed across tasks. An operator that needs all rows in
// order must therefore start from gatherInOneTask(buildWithPosition(input)).
func (b *builder) buildOperator(n logical.Node) *stageOutput {
	if b.ctx.Err() != nil { // stop early; BuildContext will discard the graph
		return b.buildLeaf(&Values{}, n.Columns())
	}
	switch n := n.(type) {
	case *logical.Scan:
		return b.buildScan(n)
	case *logical.Range:
		return b.buildLeaf(&Range{From: n.From, To: n.To, Step: n.Step, Closed: n.Closed, Columns: len(n.Out)}, n.Out)
	case *logical.Nexmark:
		return b.buildNexmark(n)
	case *logical.Listing:
		return b.buildLeaf(&Listing{Name: n.Name, Schema: n.Schema, Cells: n.Cells, Chosen: n.Chosen}, n.Out)
	case *logical.Values:
		return b.buildLeaf(&Values{Rows: n.Rows}, nil)
	case *logical.Empty:
		return b.buildLeaf(&Values{Types: typesOf(n.Out)}, n.Out)
	case *logical.Filter:
		if early := filterEarly(n); early != nil {
			return b.buildNode(early)
		}
		s := b.buildNode(n.Input)
		return s.addOperator(&Filter{Cond: b.bindColumns(s, n.Cond)})
	case *logical.Assert:
		s := b.buildNode(n.Input)
		return s.addOperator(&Assert{
			Cond: b.bindColumns(s, n.Cond), Message: n.Message, Columns: b.positions(s, n.Cols), Names: n.Names,
			Kind: n.Kind,
		})
	case *logical.Project:
		return b.addProject(b.buildNode(n.Input), n)
	case *logical.Extend:
		return b.addProject(b.buildNode(n.Input), n.Project())
	case *logical.Aggregate:
		return b.buildAggregate(n)
	case *logical.Distinct:
		return b.buildDistinct(n)
	case *logical.Sort:
		return b.buildSort(b.buildWithPosition(n.Input), n.Keys, -1, 0)
	case *logical.TopK:
		return b.buildSort(b.buildWithPosition(n.Input), n.Keys, n.Count, n.Offset)
	case *logical.Limit:
		return b.buildLimit(n)
	case *logical.SetOp:
		return b.buildSetOp(n)
	case *logical.Tee:
		return b.buildTee(n)
	case *logical.Clock:
		return b.buildClock(n)
	case *logical.Stateful:
		return b.buildStateful(n)
	case *logical.Chunked:
		return b.buildChunked(n)
	case *logical.Feed:
		return b.buildLeaf(&Values{Types: typesOf(n.Out)}, n.Out) // a placeholder that buildBody removes
	case *logical.AggregatePhase:
		return b.buildAggregatePhase(n)
	case *logical.Number:
		return b.buildNumber(n)
	case *logical.ViewScan:
		return b.buildViewScan(n)
	case *logical.Join:
		return b.dropPosition(b.buildJoin(n))
	case *logical.Window:
		return b.dropPosition(b.buildWindow(n))
	case *logical.Match:
		return b.buildMatch(n)
	case *logical.Unnest:
		s := b.buildNode(n.Input)
		s.addOperator(&Unnest{
			List: b.bindColumns(s, n.List), Name: n.Element.Name, Columns: b.positions(s, n.KeptColumns()),
		})
		s.cols = n.Columns()
		return s
	case *logical.Exec:
		s := b.buildNode(n.Input)
		s.addOperator(&Exec{Program: n.Program, Columns: b.positions(s, n.Cols)})
		s.cols, s.inFile = n.Out, false // order is preserved only within each task's process
		return s
	case *logical.SharedScan:
		return b.dropPosition(b.buildSharedScan(n))
	}
	b.err = errkind.Internal.Errorf("internal: no stage for %T", n)
	return b.buildLeaf(&Values{}, n.Columns())
}

// Filter keeps rows for which Cond is true.
type Filter struct {
	Cond Expr `json:"cond"`
}

func (s *Filter) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	return in, checkCondition(&s.Cond, in)
}

func (s *Filter) describe(inputNames) string { return "filter " + expr.String(s.Cond.Expr) }

// Assert fails the query if Cond is not true for some row. The error shows the Columns of the
// failing rows, labeled with Names.
type Assert struct {
	Cond    Expr     `json:"cond"`
	Message string   `json:"message"`
	Columns []int    `json:"columns"`
	Names   []string `json:"names"`

	Kind errkind.Kind `json:"kind,omitempty"` // see logical.Assert
}

func (s *Assert) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if len(s.Names) != len(s.Columns) {
		return nil, fmt.Errorf("got %d names for %d columns", len(s.Names), len(s.Columns))
	}
	if err := checkPositions(s.Columns, len(in)); err != nil {
		return nil, err
	}
	return in, checkCondition(&s.Cond, in)
}

func (s *Assert) describe(inputNames) string { return "assert " + expr.String(s.Cond.Expr) }

// Distinct keeps the first row for each key. If the Most field is set, it instead acts as a per-key
// OFFSET and LIMIT, given by the Skip and Most fields.
type Distinct struct {
	Keys []int `json:"keys"`
	Most int64 `json:"most,omitempty"`
	Skip int64 `json:"skip,omitempty"`
}

func (s *Distinct) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if s.Most < 0 || s.Skip < 0 {
		return nil, fmt.Errorf("invalid limit of %d rows per key with offset %d", s.Most, s.Skip)
	}
	return in, checkPositions(s.Keys, len(in))
}

func (s *Distinct) describe(in inputNames) string {
	if s.Most > 0 {
		return fmt.Sprintf("limit: %d of each %s after %d", s.Most, positions(s.Keys, in.first), s.Skip)
	}
	return "distinct: the first row for each " + positions(s.Keys, in.first)
}

// Position appends an INT column that encodes the source order: first the split, then the row
// within the split.
type Position struct{}

func (s *Position) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	return append(append([]types.Type(nil), in...), types.INT), nil
}

func (s *Position) describe(inputNames) string { return "position" }

func (s *Position) columnNames(in inputNames) []string {
	return append(slices.Clip(in.first), "position")
}

// Limit skips Offset rows and outputs the next Count. A negative Count means no limit.
type Limit struct {
	Count  int64 `json:"count"`
	Offset int64 `json:"offset"`
}

func (s *Limit) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if s.Offset < 0 {
		return nil, fmt.Errorf("invalid offset %d", s.Offset)
	}
	return in, nil
}

func (s *Limit) describe(inputNames) string {
	text := fmt.Sprintf("limit %d", s.Count)
	if s.Count < 0 {
		text = "limit none"
	}
	if s.Offset > 0 {
		text += fmt.Sprintf(" offset %d", s.Offset)
	}
	return text
}
