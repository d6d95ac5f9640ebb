package logictest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
)

var errRefusedPlan = errors.New("the plan is refused")

// changeNumber makes a small change to one random number in an encoded plan.
func changeNumber(r *rand.Rand, plan []byte) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(plan))
	d.UseNumber()
	var all any
	if err := d.Decode(&all); err != nil {
		return nil, err
	}
	var set []func(json.Number)
	var was []json.Number
	var visit func(v any, put func(json.Number))
	visit = func(v any, put func(json.Number)) {
		switch v := v.(type) {
		case json.Number:
			set, was = append(set, put), append(was, v)
		case []any:
			for i := range v {
				visit(v[i], func(n json.Number) { v[i] = n })
			}
		case map[string]any:
			keys := make([]string, 0, len(v))
			for k := range v {
				keys = append(keys, k)
			}
			slices.Sort(keys)
			for _, k := range keys {
				visit(v[k], func(n json.Number) { v[k] = n })
			}
		}
	}
	visit(all, nil)
	if len(set) > 0 {
		at := r.IntN(len(set))
		n, _ := was[at].Int64()
		set[at](json.Number(strconv.FormatInt([]int64{n + 1, n - 1, -1, 0, 40}[r.IntN(5)], 10)))
	}
	return json.Marshal(all)
}

// TestChangedPlans runs scripts with one number in the plan changed, as a corrupted or newer server
// might send it. The plan may be rejected or may fail, but a plan that passes validation must never
// make an operator panic.
func TestChangedPlans(t *testing.T) {
	var r *rand.Rand
	var refused, accepted int
	run := func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		plan, err := dag.Encode(g)
		if err != nil {
			return nil, err
		}
		if plan, err = changeNumber(r, plan); err != nil {
			return nil, err
		}
		changed, err := dag.Decode(plan)
		if err != nil {
			refused++
			return nil, errRefusedPlan
		}
		accepted++
		return task.RunGraph(ctx, changed, rt, stats)
	}
	for _, name := range []string{
		"distinct", "joins", "lists", "match", "over", "sets", "subqueries", "verbs", "windows",
	} {
		blocks, err := read(filepath.Join("testdata", name+".test"))
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			r, refused, accepted = rand.New(rand.NewPCG(13, uint64(len(blocks)))), 0, 0
			for i := range blocks {
				b := &blocks[i]
				if b.kind == "file" {
					makeFile(t, b)
				}
				if b.kind != "ordered" && b.kind != "rows" || strings.Contains(b.text, "INTO") {
					continue
				}
				for range 3 {
					_, err := execute(t, engine.Config{Parallelism: 2, SplitBytes: 64, Run: run}, b.text)
					var internal *task.InternalError
					if errors.As(err, &internal) {
						t.Errorf("line %d: %v\n%s\n%s", b.line, err, b.text, internal.Stack)
					}
				}
			}
			if refused == 0 || accepted == 0 {
				t.Errorf("%d plans are refused, %d accepted", refused, accepted)
			}
		})
	}
}

// makeFile creates the file described by a "file" block.
func makeFile(t *testing.T, b *block) {
	t.Helper()
	if err := os.WriteFile(b.arg, []byte(b.text), 0o600); err != nil {
		t.Fatal(err)
	}
}
