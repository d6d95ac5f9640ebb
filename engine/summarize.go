package engine

import (
	"context"
	"fmt"
	"math"
	"strconv"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/planner/analyze"
)

// summarize runs a SUMMARIZE plan and pivots its single row into one row per column. The result
// uses the same column names as DuckDB.
func (s *Session) summarize(ctx context.Context, cat *catalog, m *analyze.Summarize, h Handler) error {
	_, g, err := s.planQuery(ctx, cat, m.Plan, nil)
	if err != nil {
		return err
	}
	var values []*string // the plan's only row
	done, err := s.runGraph(ctx, cat, g, textRowSink(func(row []*string) error { values = row; return nil }), h, false)
	done.notify(h)
	if err != nil {
		return err
	}
	statistics := analyze.Statistics()
	table := newSummary()
	rows := *values[0]
	for i, c := range m.Schema {
		of := map[string]any{}
		for k, name := range statistics {
			if v := values[1+i*len(statistics)+k]; v != nil {
				of[name] = *v
			}
		}
		nulls, err := nullPercentage(rows, of["count"])
		if err != nil {
			return err
		}
		of["count"], of["null_percentage"] = rows, nulls
		row := []any{c.Name, c.Type.String()}
		for _, col := range table.Schema[2:] {
			row = append(row, of[col.Name])
		}
		table.Add(row...)
	}
	if err := sendListing(h, table); err != nil {
		return err
	}
	h.Done(done.Summary)
	return nil
}

// newSummary returns an empty SUMMARIZE result.
func newSummary() listing.Table {
	table := listing.NewTextTable("column_name", "column_type")
	for _, name := range []string{
		"min", "max", "approx_unique", "avg", "std", "q25", "q50", "q75", "count", "null_percentage",
	} {
		t := types.STRING
		switch name {
		case "approx_unique", "count":
			t = types.INT
		case "null_percentage":
			t = types.FLOAT
		}
		table.Column(name, t)
	}
	return table
}

func nullPercentage(rows string, valid any) (any, error) {
	all, err := strconv.ParseInt(rows, 10, 64)
	if err != nil {
		return nil, errkind.Internal.Errorf("internal: %w", err)
	}
	there, err := strconv.ParseInt(fmt.Sprint(valid), 10, 64)
	if err != nil {
		return nil, errkind.Internal.Errorf("internal: %w", err)
	}
	if all == 0 {
		return nil, nil
	}
	return strconv.FormatFloat(math.Round(float64(all-there)*10000/float64(all))/100, 'f', -1, 64), nil
}
