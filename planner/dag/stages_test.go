package dag_test

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/paragraphs"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/optimize"
	"github.com/rainsql/rainsql/planner/setting"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the golden files")

// sizedCatalog is a catalog in which each table's name starts with its size in bytes.
type sizedCatalog struct{ catalog }

func (c sizedCatalog) Table(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	t, err := c.catalog.Table(ctx, path, o)
	name := strings.TrimPrefix(path, "./")
	if size, _, ok := strings.Cut(name, "_"); ok {
		if t.Size, err = setting.ParseSize(size); err != nil {
			t.Size, err = -1, nil
		}
	}
	if strings.Contains(name, "counted") {
		t.Figures = thousandRows{}
	}
	if strings.HasSuffix(name, ".parquet") {
		t.Options.Format = "parquet"
	}
	return t, err
}

func (c sizedCatalog) Follow(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	return c.Table(ctx, path, o)
}

// thousandRows provides the statistics of a file with a thousand rows.
type thousandRows struct{}

func (thousandRows) Rows() int64                                   { return 1000 }
func (thousandRows) ValueRange(int) (least, most float64, ok bool) { return 0, 0, false }
func (thousandRows) DistinctTexts(int) (float64, bool)             { return 0, false }

// TestStages compares stage graphs with the golden files. Each case's setting line lists Config
// fields, as in tasks=4 split=1MB. The word "kept" means that a previous epoch has saved state.
func TestStages(t *testing.T) {
	paragraphs.Compare(t, *rewrite, func(t *testing.T, config, src string) string {
		cfg, epoch := dag.Config{Parallelism: 4, SplitBytes: 1e6},
			incremental.Explained(incremental.Options{Redraw: true})
		for word := range strings.FieldsSeq(config) {
			name, text, _ := strings.Cut(word, "=")
			n, _ := setting.ParseSize(text)
			switch name {
			case "tasks":
				cfg.Parallelism = int(n)
			case "split":
				cfg.SplitBytes = n
			case "values":
				cfg.TaskValues = n
			case "memory":
				cfg.Memory = n
			case "expect":
				cfg.Expect = true
			case "kept", "rows":
				if epoch.First, epoch.Watermark, epoch.LateBefore = false, 1e15, 1e15; name == "rows" {
					epoch.Format1, epoch.Imports = true, map[int]incremental.Import{0: {Path: "state1", Rows: true}}
				}
			default:
				t.Fatalf("unknown setting %q", word)
			}
		}
		script, err := parser.Parse("test", src)
		if err != nil {
			t.Error(err)
			return ""
		}
		a := analyze.New(t.Context(), sizedCatalog{}, &analyze.Env{}, nil, src)
		var meaning analyze.Statement
		for _, st := range script.Statements {
			meaning, _ = a.Check(st)
		}
		if err := a.Err(); err != nil {
			t.Error(err)
			return ""
		}
		q := meaning.(*analyze.Query)
		plan := optimize.ApplyRules(t.Context(), q.Plan, nil, nil)
		if q.Stream != nil {
			if plan, _, err = q.Stream.Plan.Epoch(epoch); err != nil {
				return err.Error()
			}
		}
		g, err := dag.Build(plan, cfg)
		if err != nil {
			return err.Error()
		}
		text := g.String()
		for _, st := range g.Stages {
			for i, op := range st.Ops {
				if op.Expected != 0 {
					text += fmt.Sprintf("stage %d, operator %d: %.0f rows\n", st.ID, i, op.Expected)
				}
			}
		}
		return text
	})
}
