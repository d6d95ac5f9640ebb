// Package explain renders the stages of a query as text, JSON or Graphviz DOT, including runtime
// statistics if the query has run.
package explain

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/dag"
)

// Totals holds the statistics of an entire run.
type Totals struct {
	Elapsed             time.Duration
	BytesRead, RowsRead int64
	RowsOut             int64
	PeakMemory          int64
	Spilled             int64
	GroupsPruned        int64
}

// Analysis renders the stages with the statistics of each operator. The numbers come first on each
// line, so that they stay aligned regardless of the length of the description.
func Analysis(g *dag.Graph, report *task.Report, sum Totals) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "-- run: %s, %s and %s read, %s out, peak memory %s",
		human.Duration(sum.Elapsed), human.Count(sum.RowsRead, "row"), human.Bytes(sum.BytesRead),
		human.Count(sum.RowsOut, "row"), human.Bytes(sum.PeakMemory))
	if sum.Spilled > 0 {
		fmt.Fprintf(&sb, ", spilled %s", human.Bytes(sum.Spilled))
	}
	sb.WriteByte('\n')
	if sum.GroupsPruned > 0 {
		fmt.Fprintf(&sb, "%s skipped by statistics\n", human.Count(sum.GroupsPruned, "row group"))
	}
	if report == nil { // the graph ran without per-operator measurements
		return sb.String() + g.String()
	}
	all := runColumnsOf(g, report)
	fmt.Fprintf(&sb, "  %-15s  %*s  %*s  %*s  %*s  operator\n", "share of time", all.time, "time",
		all.expected, "expected", all.rows, "rows", all.bytes, "bytes")
	line := func(m *task.Meter, expected, text string) {
		spent := time.Duration(m.Nanos.Load())
		fmt.Fprintf(&sb, "  %s  %*s  %*s  %*s  %*s  %s\n", shareBar(spent, all.total),
			all.time, human.Duration(spent), all.expected, expected, all.rows, human.Thousands(m.Rows.Load()),
			all.bytes, human.Bytes(m.Bytes.Load()), text)
	}
	labels := dag.DescribeOperators(g)
	for i, st := range g.Stages {
		sb.WriteString(st.Title() + "\n")
		for j, text := range labels.Edges[i] {
			line(report.Edges[i][j], "", text)
		}
		st.Walk(func(before string, op int) {
			line(report.Ops[i][op], expectedRows(st.Ops[op]), before+labels.Ops[i][op])
		})
		writeTaskPlaces(&sb, report, i)
	}
	return sb.String()
}

// writeTaskPlaces writes the node and statistics of each task of a stage, if the query ran on a
// cluster.
func writeTaskPlaces(sb *strings.Builder, report *task.Report, stage int) {
	rows := [][]string{{"task", "node", "rows in", "rows out", "read", "time", "waited"}}
	for _, t := range report.Tasks {
		if t.Stage == stage {
			rows = append(rows, []string{
				strconv.Itoa(t.Task), t.Node, human.Thousands(t.In), human.Thousands(t.Out), human.Bytes(t.Bytes),
				human.Duration(t.Spent), human.Duration(t.Waited),
			})
		}
	}
	if len(rows) == 1 {
		return
	}
	widths := make([]int, len(rows[0]))
	for _, r := range rows {
		for i, text := range r {
			widths[i] = max(widths[i], utf8.RuneCountInString(text))
		}
	}
	for _, r := range rows {
		for i, text := range r {
			fmt.Fprintf(sb, "  %*s", widths[i], text)
		}
		sb.WriteByte('\n')
	}
}

// runColumns holds the total time and the column widths of an analysis.
type runColumns struct {
	total                       time.Duration
	time, expected, rows, bytes int // column widths
}

func runColumnsOf(g *dag.Graph, report *task.Report) runColumns {
	all := runColumns{time: len("time"), expected: len("expected"), rows: len("rows"), bytes: len("bytes")}
	for _, st := range g.Stages {
		for _, o := range st.Ops {
			all.expected = max(all.expected, len(expectedRows(o)))
		}
	}
	for _, stage := range slices.Concat(report.Ops, report.Edges) {
		for _, m := range stage {
			spent := time.Duration(m.Nanos.Load())
			all.total += spent
			all.time = max(all.time, len(human.Duration(spent)))
			all.rows = max(all.rows, len(human.Thousands(m.Rows.Load())))
			all.bytes = max(all.bytes, len(human.Bytes(m.Bytes.Load())))
		}
	}
	return all
}

// expectedRows returns the planner's row estimate for an operator, or "" if there is no estimate.
func expectedRows(o dag.Op) string {
	if o.Expected == 0 {
		return ""
	}
	return human.Thousands(int64(math.Min(o.Expected, 1e15)))
}

// barWidth is the width of a bar in characters.
const barWidth = 10

// shareBar renders a fraction as a bar and a percentage.
func shareBar(part, of time.Duration) string {
	share := 0.0
	if of > 0 {
		share = float64(part) / float64(of)
	}
	full := min(barWidth, int(share*barWidth+0.5))
	return fmt.Sprintf("%s%s %3.0f%%", strings.Repeat("█", full), strings.Repeat("░", barWidth-full), share*100)
}
