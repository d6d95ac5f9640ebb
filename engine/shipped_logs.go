package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
	"github.com/rainsql/rainsql/sdfs"
)

// SystemTableFiles implements analyze.Catalog. system.logs contains the log lines shipped by
// servers, so it exists only on a cluster.
func (cat *catalog) SystemTableFiles(name string) (string, connect.Options, bool) {
	return shippedlogs.Pattern, connect.Options{Format: "jsonl", Columns: shippedlogs.Schema}, name == "logs" &&
		cat.opener.Store.Remote
}

// shippedLogsTable returns the table of shipped log lines. Its schema is fixed, so no file is
// opened.
func (cat *catalog) shippedLogsTable(ctx context.Context, o connect.Options) (*analyze.Table, error) {
	list, err := cat.opener.Store.List(ctx, shippedlogs.Pattern)
	if err != nil {
		return nil, cat.recordFault(err)
	}
	cat.shipped = list
	cat.opener.Seen.SetFiles(shippedlogs.Pattern, list)
	found := &analyze.Table{Options: o, Schema: shippedlogs.Schema}
	for _, info := range list {
		found.Size += info.Size
	}
	return found, nil
}

// pruneShippedLogs restricts scans of shipped logs to the files that can match their filters, based
// on each file's server, log name and time range.
func (cat *catalog) pruneShippedLogs(ctx context.Context, plan *logical.Sink, now time.Time) *logical.Sink {
	scans := 0
	return optimize.ReplaceScans(plan, func(s *logical.Scan) logical.Node {
		if !cat.opener.Store.HasLogs(s.Path) || cat.sources.Has(s.Path) {
			return s
		}
		list := slices.DeleteFunc(slices.Clone(cat.shipped), func(info sdfs.FileInfo) bool {
			log, ok := shippedlogs.Parse(info.Name)
			return !ok || info.Size == 0 || s.Filter != nil && !canHaveMatchingLines(ctx, s, log, now)
		})
		if len(list) == 0 {
			return &logical.Empty{Out: s.Columns()}
		}
		scans++
		out := *s
		out.Path, out.Size = fmt.Sprintf("%s{%d of %d files, scan %d}/*.jsonl",
			shippedlogs.Folder, len(list), len(cat.shipped), scans), 0
		for _, info := range list {
			out.Size += info.Size
		}
		cat.opener.Seen.SetFiles(out.Path, list)
		return &out
	})
}

// maxPlanningDelay is the longest expected time between planning a query and evaluating its now().
const maxPlanningDelay = 24 * time.Hour

// canHaveMatchingLines reports whether any line of a log file can pass the scan's filter. It
// evaluates the filter with the values in the file's name. If the filter is false regardless of
// when the query runs, no line can pass.
func canHaveMatchingLines(ctx context.Context, s *logical.Scan, log shippedlogs.File, now time.Time) bool {
	for _, at := range []time.Time{now, now.Add(maxPlanningDelay)} {
		cond, err := expr.Fold(ctx, expr.Rewrite(s.Filter, func(e expr.Expr) expr.Expr {
			switch e := e.(type) {
			case *expr.Column:
				return valueFromFileName(s, log, e)
			case *expr.Call:
				if e.Fn == "now" {
					return expr.Constant(arrow.Timestamp(at.UnixMicro()))
				}
			}
			return e
		}))
		if err != nil {
			return true
		}
		if cond, err = expr.Fold(ctx,
			expr.Rewrite(cond, func(e expr.Expr) expr.Expr { return foldTimeComparison(s, log, e) })); err != nil {
			return true
		}
		if lit, ok := cond.(*expr.Literal); !ok || lit.Value == true {
			return true
		}
	}
	return false
}

// valueFromFileName replaces a column reference with the column's value, if that value is encoded
// in the file's name.
func valueFromFileName(s *logical.Scan, log shippedlogs.File, c *expr.Column) expr.Expr {
	switch storedColumnName(s, c) {
	case "node":
		return expr.Constant(log.Node)
	case "file":
		return expr.Constant(log.Log)
	}
	return c
}

// storedColumnName returns the name of the stored column that e refers to, or "" for any other
// expression.
func storedColumnName(s *logical.Scan, e expr.Expr) string {
	c, ok := e.(*expr.Column)
	if !ok {
		return ""
	}
	for _, out := range s.Out {
		if out.ID == c.ID && out.From.Pseudo == "" {
			return s.Schema[out.From.Index].Name
		}
	}
	return ""
}

// foldTimeComparison folds a comparison between the time column and a constant if the result is the
// same for every line of the file.
func foldTimeComparison(s *logical.Scan, log shippedlogs.File, e expr.Expr) expr.Expr {
	c, ok := e.(*expr.Call)
	if !ok || len(c.Args) != 2 {
		return e
	}
	column, constant, op := c.Args[0], c.Args[1], c.Fn
	if _, ok := column.(*expr.Literal); ok {
		column, constant = constant, column
		op = map[string]string{"=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}[op]
	}
	lit, ok := constant.(*expr.Literal)
	if !ok || storedColumnName(s, column) != "time" {
		return e
	}
	at, ok := lit.Value.(arrow.Timestamp)
	if !ok {
		return e
	}
	from, until := arrow.Timestamp(log.From.UnixMicro()), arrow.Timestamp(log.End().UnixMicro())
	last := until - 1
	never, always := false, false
	switch op {
	case "=":
		never = at < from || at > last
	case "<":
		never, always = at <= from, at > last
	case "<=":
		never, always = at < from, at >= last
	case ">":
		never, always = at >= last, at < from
	case ">=":
		never, always = at > last, at <= from
	}
	if never || always {
		return expr.Constant(always)
	}
	return e
}
