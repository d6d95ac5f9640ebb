package optimize_test

import (
	"context"
	"flag"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/paragraphs"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
	"github.com/rainsql/rainsql/planner/setting"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the golden files")

// catalog derives each table's size in bytes from the start of its name and its format from the
// extension. Tables whose names contain "sized" also report the size of each column.
type catalog struct{ analyze.Catalog }

// columnStats describes a file whose first column takes 1,000 bytes, the second 2,000, and so on.
type columnStats struct{}

func (columnStats) Rows() int64                                   { return 1000 }
func (columnStats) ValueRange(int) (least, most float64, ok bool) { return 0, 0, false }
func (columnStats) DistinctTexts(int) (float64, bool)             { return 0, false }

func (columnStats) BytesOf(columns []int) (sum int64) {
	for _, c := range columns {
		sum += 1000 * int64(c+1)
	}
	return sum
}

func (catalog) Table(_ context.Context, path string, o connect.Options) (*analyze.Table, error) {
	name, format, _ := strings.Cut(filepath.Base(path), ".")
	size, kind, _ := strings.Cut(name, "_")
	t := &analyze.Table{Options: o, Schema: types.Schema{
		{Name: "i", Type: types.INT}, {Name: "f", Type: types.FLOAT}, {Name: "s", Type: types.STRING},
		{Name: "d", Type: types.DATE}, {Name: "m", Type: types.DecimalOf(12, 2)},
	}}
	var err error
	if t.Size, err = setting.ParseSize(size); err != nil {
		t.Size = -1
	}
	if kind == "sized" {
		t.Figures = columnStats{}
	}
	t.Options.Format = format
	if format == "jsonl" {
		inner := types.StructOf(types.Field{Name: "z", Type: types.INT}, types.Field{Name: "w", Type: types.STRING})
		object := types.StructOf(types.Field{Name: "x", Type: types.INT}, types.Field{Name: "y", Type: inner})
		t.Schema = append(t.Schema[:1:1], types.Field{Name: "o", Type: object},
			types.Field{Name: "l", Type: types.ListOf(inner)})
	}
	return t, nil
}

func (c catalog) Follow(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	return c.Table(ctx, path, o)
}

func (catalog) CheckTarget(path string, o connect.Options, _ types.Schema) (connect.Options, error) {
	_, o.Format, _ = strings.Cut(strings.TrimPrefix(path, "./"), ".")
	return o, nil
}

// TestPlans compares optimized plans with the golden files. Each case's setting line lists the
// rules to disable and the session's time zone.
func TestPlans(t *testing.T) {
	paragraphs.Compare(t, *rewrite, func(t *testing.T, setting, src string) string {
		script, err := parser.Parse("test", src)
		if err != nil {
			t.Error(err)
			return ""
		}
		a := analyze.New(t.Context(), catalog{}, &analyze.Env{}, nil, src)
		var meaning analyze.Statement
		for _, st := range script.Statements {
			meaning, _ = a.Check(st)
		}
		if err := a.Err(); err != nil {
			t.Error(err)
			return ""
		}
		plan, off := meaning.(*analyze.Query).Plan, map[string]bool{}
		for word := range strings.FieldsSeq(setting) {
			if zone, ok := strings.CutPrefix(word, "zone="); ok {
				plan = optimize.InZone(plan, zone)
			} else {
				off[word] = true
			}
		}
		if strings.Contains(src, " FOLLOW") {
			off = optimize.DisabledForStreams(off)
		}
		return logical.String(optimize.ApplyRules(t.Context(), plan, off, nil))
	})
}
