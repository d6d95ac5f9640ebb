package logical

import (
	"math"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// SmallTable is the estimated row count up to which a join always broadcasts its build side,
// regardless of the size of the probe side. This preserves the order of the probe rows.
const SmallTable = 20_000

// Sizes estimates the number of rows that each plan node produces. The estimates are rough and are
// meant for comparisons, such as choosing the build side or the join order.
type Sizes struct {
	roots   []Node // the plan and its shared tables
	shared  map[int]Node
	known   map[Node]float64
	domains *valueDomains // computed on first use
}

// NewSizes returns the estimates for a plan.
func NewSizes(plan *Sink) *Sizes {
	s := &Sizes{roots: []Node{plan.Input}, shared: map[int]Node{}, known: map[Node]float64{}}
	for _, sh := range plan.Shared {
		s.shared[sh.ID] = sh.Input
		s.roots = append(s.roots, sh.Input)
	}
	return s
}

// AddShared registers a shared table that was added to the plan after NewSizes was called.
func (s *Sizes) AddShared(id int, input Node) { s.shared[id] = input }

// Rows returns the estimated number of rows that n produces.
func (s *Sizes) Rows(n Node) float64 {
	if n == nil {
		return 0
	}
	if r, ok := s.known[n]; ok {
		return r
	}
	r := s.estimateRows(n)
	s.known[n] = r
	return r
}

// Default selectivities and sizes, used when no statistics are available.
const (
	equalitySelectivity   = 0.1
	defaultSelectivity    = 0.4
	rowsPerGroup          = 10
	elementsPerList       = 4
	viewRowBytes          = 24
	unknownRows           = 1_000_000
	twinFilterSelectivity = 0.5
)

func (s *Sizes) estimateRows(n Node) float64 {
	switch n := n.(type) {
	case *Scan:
		return scanRows(n) * s.Selectivity(n.Filter)
	case *Range:
		return math.Max(0, math.Ceil((float64(n.To)-float64(n.From))/float64(n.Step)))
	case *Listing:
		return float64(len(n.Cells))
	case *ViewScan:
		return float64(n.Bytes) / viewRowBytes
	case *Nexmark:
		return float64(n.Table.Rows())
	case *Values:
		return float64(n.Rows)
	case *Empty:
		return 0
	case *Filter:
		return s.Rows(n.Input) * s.Selectivity(n.Cond)
	case *Aggregate:
		if len(n.Keys) == 0 {
			return 1
		}
		keys := make([]expr.Expr, len(n.Keys))
		for i, k := range n.Keys {
			keys[i] = k.Expr
		}
		return s.groupCount(s.Rows(n.Input), keys)
	case *AggregatePhase:
		// Assume that a partial phase outputs every input row, which happens if its groups do not
		// fit in the cache. A lower estimate could wrongly make a join broadcast its output.
		if n.Parallel && !n.Grouped {
			return s.Rows(n.Of.With(n.Inputs()))
		}
	case *Distinct:
		keys := make([]expr.Expr, len(n.On))
		for i, c := range n.On {
			keys[i] = c.Ref()
		}
		return s.groupCount(s.Rows(n.Input), keys)
	case *TopK:
		return math.Min(s.Rows(n.Input), float64(n.Count))
	case *Limit:
		if n.Count < 0 {
			return s.Rows(n.Input)
		}
		return math.Min(s.Rows(n.Input), float64(n.Count))
	case *Unnest:
		if l, ok := n.List.(*expr.Literal); ok {
			if rows, ok := l.Value.([]any); ok && l.T.Elem.Kind == types.Struct { // the list was built by a RowList
				return float64(len(rows)) * s.Rows(n.Input)
			}
		}
		return elementsPerList * s.Rows(n.Input)
	case *SetOp:
		return s.setOpRows(n)
	case *Join:
		return s.joinRows(n)
	case *SharedScan:
		if n.UnfilteredRows > 0 {
			return n.UnfilteredRows
		}
		return s.Rows(s.shared[n.ID])
	}
	if in := n.Inputs(); len(in) == 1 {
		return s.Rows(in[0])
	}
	return unknownRows
}

func (s *Sizes) setOpRows(n *SetOp) float64 {
	if n.Kind != UnionAll {
		return s.Rows(n.Parts[0])
	}
	var sum float64
	for _, p := range n.Parts {
		sum += s.Rows(p)
	}
	return sum
}

func (s *Sizes) joinRows(n *Join) float64 {
	l, r := s.Rows(n.Left), s.Rows(n.Right)
	switch n.Kind {
	case SemiJoin, AntiJoin:
		if len(n.Keys) == 0 {
			return l * twinFilterSelectivity
		}
		have := math.Min(1, r/s.distinctJoinKeys(n, l, r))
		if n.Kind == AntiJoin {
			have = math.Max(1-have, equalitySelectivity)
		}
		return l * have
	case MarkJoin, SingleJoin:
		return l
	}
	both := l * r * s.Selectivity(n.Residual)
	if len(n.Keys) > 0 {
		both /= s.distinctJoinKeys(n, l, r)
	}
	switch n.Kind {
	case LeftJoin:
		return math.Max(both, l)
	case RightJoin:
		return math.Max(both, r)
	case FullJoin:
		return math.Max(both, l+r)
	}
	return both
}

// groupCount estimates the number of groups that keys form over the given number of rows.
func (s *Sizes) groupCount(rows float64, keys []expr.Expr) float64 {
	all := 1.0
	for _, k := range keys {
		c := columnOf(k)
		if c == nil {
			return math.Max(1, rows/rowsPerGroup)
		}
		d := s.estimateDomains()
		of := d.of[d.root(c.ID)]
		if !of.isExact && !of.key {
			return math.Max(1, rows/rowsPerGroup)
		}
		all *= math.Max(1, of.values)
	}
	return math.Max(1, math.Min(rows, all))
}

// distinctJoinKeys is like DistinctKeys, but for a join whose sides have the given row counts.
func (s *Sizes) distinctJoinKeys(n *Join, left, right float64) float64 {
	if !slices.ContainsFunc(n.Keys, func(k JoinKey) bool {
		return columnOf(k.Left) != nil || columnOf(k.Right) != nil
	}) {
		return math.Max(1, math.Min(left, right))
	}
	return s.DistinctKeys(n.Keys, []Node{n.Left}, []Node{n.Right})
}

// DistinctKeys estimates the number of distinct combinations of the keys that join left and right.
// For multiple keys, the estimate is capped by the unfiltered row count of the smaller side.
func (s *Sizes) DistinctKeys(keys []JoinKey, left, right []Node) float64 {
	d := s.estimateDomains()
	all, most := 1.0, 0.0
	seen := map[int]bool{}
	for _, k := range keys {
		c := columnOf(k.Left)
		if c == nil {
			c = columnOf(k.Right)
		}
		if c == nil || seen[d.root(c.ID)] {
			continue
		}
		seen[d.root(c.ID)] = true
		values, _ := d.distinctValues(c)
		all, most = all*values, math.Max(most, values)
	}
	if len(seen) > 1 {
		all = math.Min(all, math.Max(most, math.Min(s.unfilteredRows(left, keys), s.unfilteredRows(right, keys))))
	}
	return math.Max(1, all)
}

// unfilteredRows returns the product of the unfiltered row counts of the tables that supply one
// side's keys.
func (s *Sizes) unfilteredRows(side []Node, keys []JoinKey) float64 {
	ids := map[int]bool{}
	for _, k := range keys {
		for _, e := range []expr.Expr{k.Left, k.Right} {
			if c := columnOf(e); c != nil {
				ids[c.ID] = true
			}
		}
	}
	rows := 1.0
	for _, n := range side {
		for _, table := range s.originRows(n, ids) {
			rows *= math.Max(1, table)
		}
	}
	return rows
}

// scanRows returns the row count from the file's statistics, or else estimates it from the file
// size and the number of columns.
func scanRows(n *Scan) float64 {
	if n.Figures != nil {
		return float64(n.Figures.Rows())
	}
	if n.Size < 0 {
		return unknownRows
	}
	per := 8.0 // bytes per value
	format := n.Options.Format
	switch {
	case strings.HasPrefix(format, "json"):
		per = 20
	case format == "parquet":
		per = 1.5
	case format == "text":
		per = 80
	}
	if strings.HasSuffix(format, ".gz") || strings.HasSuffix(format, ".zst") {
		per /= 5
	}
	return float64(n.Size) / (per * float64(max(1, len(n.Schema))))
}
