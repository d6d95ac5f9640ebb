package queries

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters"
)

// nexmarkEvents sets the number of events. The expected results were computed for this number.
var nexmarkEvents = map[string]string{"events": "100000"}

// nexmark returns the sorted query names and the contents of all .rql files in the nexmark
// directory.
func nexmark(t *testing.T) (queries []string, texts map[string]string) {
	t.Helper()
	paths, err := filepath.Glob("nexmark/*.rql")
	if err != nil {
		t.Fatal(err)
	}
	texts = map[string]string{}
	for _, p := range paths {
		text, err := os.ReadFile(p)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(filepath.Base(p), ".rql")
		texts[name] = string(text)
		if len(name) == 3 {
			queries = append(queries, name)
		}
	}
	if len(queries) != 23 {
		t.Fatalf("%d queries, want q00 to q22", len(queries))
	}
	return queries, texts
}

// digest returns a line for nexmark/answers.csv, with the row count and an order-independent hash
// of the result.
func digest(query, result string) string {
	rows := strings.Split(strings.TrimSuffix(result, "\n"), "\n")[1:]
	slices.Sort(rows)
	return fmt.Sprintf("%s,%d,%.8x\n", query, len(rows), sha256.Sum256([]byte(strings.Join(rows, "\n"))))
}

// TestNexmark checks that the 23 queries return the same results as DuckDB 2.0.1 on events from the
// published generator. The results were compared row by row when the digests were recorded.
func TestNexmark(t *testing.T) {
	queries, texts := nexmark(t)
	golden, err := filepath.Abs("nexmark/answers.csv")
	if err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if _, err := enginetest.Run(t, engine.Config{}, nexmarkEvents, "data", texts["data"]); err != nil {
		t.Fatal(err)
	}
	got := "query,rows,sha256\n"
	for _, q := range queries {
		result, err := enginetest.Run(t, engine.Config{}, nil, q, texts["files"]+texts[q])
		if err != nil {
			t.Fatal(err)
		}
		got += digest(q, result)
	}
	if *rewrite {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestNexmarkOnCluster checks that the queries return the same results on a three-server cluster.
func TestNexmarkOnCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("takes long: make test-all has it")
	}
	queries, texts := nexmark(t)
	want, err := os.ReadFile("nexmark/answers.csv")
	if err != nil {
		t.Fatal(err)
	}
	stored := func(text string) string { return strings.ReplaceAll(text, "'./", "'") }
	clusters.Queries(t, 3, func(t *testing.T, _ *sdfs.Store, cfg engine.Config) {
		cfg.SplitBytes = 1 << 20
		if _, err := enginetest.Run(t, cfg, nexmarkEvents, "data", stored(texts["data"])); err != nil {
			t.Fatal(err)
		}
		got := "query,rows,sha256\n"
		for _, q := range queries {
			result, err := enginetest.Run(t, cfg, nil, q, stored(texts["files"])+texts[q])
			if err != nil {
				t.Fatal(err)
			}
			got += digest(q, result)
		}
		if got != string(want) {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	})
}

// TestNexmarkFollowed runs each query as a job, drains the job, and compares its final result with
// the recorded one.
func TestNexmarkFollowed(t *testing.T) {
	queries, texts := nexmark(t)
	want, err := os.ReadFile("nexmark/answers.csv")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if _, err := enginetest.Run(t, engine.Config{}, nexmarkEvents, "data", texts["data"]); err != nil {
		t.Fatal(err)
	}
	drain := make(chan struct{})
	close(drain)
	got := "query,rows,sha256\n"
	for _, q := range queries {
		cfg := engine.Config{Store: sdfs.Config{Dir: q}}
		e := engine.New(cfg)
		err := e.RunJob(t.Context(), engine.Job{
			Text:   texts["follow"] + "CREATE MATERIALIZED VIEW result AS " + texts[q],
			Folder: "system/jobs/1/", Drain: drain, Report: func(engine.JobStatus) {},
		})
		if err := errors.Join(err, e.Close()); err != nil {
			t.Fatal(q, err)
		}
		result, err := enginetest.Run(t, cfg, nil, q, "FROM result")
		if err != nil {
			t.Fatal(q, err)
		}
		got += digest(q, result)
	}
	if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
