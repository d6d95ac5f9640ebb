package logictest

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters"
)

// put copies a local file into a store.
func put(t *testing.T, s *sdfs.Store, from, name string) {
	t.Helper()
	data, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	clusters.Put(t, s, name, data)
}

func get(t *testing.T, s *sdfs.Store, name string) string {
	t.Helper()
	f, err := s.OpenFile(t.Context(), name)
	if err != nil {
		t.Error(err)
		return ""
	}
	defer f.Close()
	data, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
	if err != nil {
		t.Error(err)
	}
	return string(data)
}

func clear(t *testing.T, s *sdfs.Store) {
	t.Helper()
	all, err := s.List(t.Context(), "")
	for _, info := range all {
		if err == nil {
			err = s.Remove(context.Background(), info.Name)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// unlocal rewrites local paths in a script or its output to paths in the file store.
var unlocal = strings.NewReplacer("./", "")

// unplaced is a regular expression that matches the position and the source excerpt in an error
// message, both of which change when "./" is removed from a path.
var unplaced = regexp.MustCompile(`(?m)^test\.rql:\d+:\d+|^ *\d* \|.*\n`)

// ofPlaces reports whether a block cannot run on the simulated cluster. There are three possible
// reasons: external programs do not use the synctest clock, time limits never expire while a query
// is running in a bubble, and some messages differ between local files and the file store.
func ofPlaces(b *block) bool {
	if strings.Contains(b.text, "EXEC") || strings.Contains(b.text, "time_limit") {
		return true
	}
	return locationErrors.MatchString(b.want)
}

// locationErrors matches the messages that differ between local files and the file store.
var locationErrors = regexp.MustCompile(`file store|file "[^"]*" does not exist|no file matches|: is a directory|` +
	`parent directory does not exist|file names must be enclosed in single quotes`)

// sizes returns the cluster sizes to test. A single node adds little coverage, so it is tested only
// by "make test-all".
func sizes() []int {
	if race.Enabled || testing.Short() {
		return []int{3}
	}
	return []int{1, 3}
}

// TestOnCluster checks that every script returns the same result on one-node and three-node
// clusters as in the embedded engine.
func TestOnCluster(t *testing.T) {
	if race.Enabled {
		t.Skip("with so many goroutines the detector itself fails now and then (CHECK failed: tsan_rtl.cpp); the conformance queries run on a cluster with it")
	}
	paths, err := filepath.Glob("testdata/*.test")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no test files: %v", err)
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for _, nodes := range sizes() {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			t.Chdir(t.TempDir())
			clusters.Queries(t, nodes, func(t *testing.T, s *sdfs.Store, cfg engine.Config) {
				for _, p := range paths {
					clear(t, s)
					blocks, err := read(filepath.Join(here, p))
					if err != nil {
						t.Fatal(err)
					}
					for i := range blocks {
						onClusterToo(t, s, cfg, filepath.Base(p), &blocks[i])
					}
				}
			})
		})
	}
}

func onClusterToo(t *testing.T, s *sdfs.Store, cfg engine.Config, path string, b *block) {
	t.Helper()
	switch b.kind {
	case comment, "plan", "stages":
		return
	case "file":
		if err := os.WriteFile(b.arg, []byte(b.text), 0o600); err != nil {
			t.Fatal(err)
		}
		put(t, s, b.arg, b.arg)
		return
	}
	if ofPlaces(b) {
		return
	}
	got, err := enginetest.Run(t, cfg, scriptParams, "test.rql", unlocal.Replace(b.text))
	switch {
	case b.kind == "error" && err != nil:
		got = err.Error() + "\n"
	case err != nil:
		got = "error: " + err.Error() + "\n"
	case b.kind == "show":
		got = get(t, s, b.arg)
	case b.kind == "rows":
		lines := strings.Split(strings.TrimSuffix(got, "\n"), "\n")
		slices.Sort(lines[1:])
		got = strings.Join(lines, "\n") + "\n"
	}
	want := unlocal.Replace(b.want)
	if b.kind == "error" {
		got, want = unplaced.ReplaceAllString(got, ""), unplaced.ReplaceAllString(want, "")
	}
	if got != want {
		t.Errorf("%s:%d: %s\n%s--- got\n%s--- want\n%s", path, b.line, b.kind, b.text, got, want)
	}
}

// TestConformanceOnCluster runs the conformance queries on a cluster and compares the results with
// those of another engine.
func TestConformanceOnCluster(t *testing.T) {
	shared, err := filepath.Abs("../../../shared")
	if err != nil {
		t.Fatal(err)
	}
	paths, _ := filepath.Glob(filepath.Join(shared, "conformance", "*.rql"))
	if len(paths) == 0 {
		t.Skip("the shared data is not here")
	}
	t.Chdir(filepath.Join(shared, "data"))
	// The zstd decoder is created once per process, so initialize it outside the synctest bubble.
	if _, err := enginetest.Run(t, engine.Config{}, nil, "test.rql",
		"FROM './flights-3m.parquet' LIMIT 1"); err != nil {
		t.Fatal(err)
	}
	for _, nodes := range sizes() {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			clusters.Queries(t, nodes, func(t *testing.T, s *sdfs.Store, cfg engine.Config) {
				cfg.SplitBytes = 64 << 10
				there := map[string]bool{}
				for _, p := range paths {
					src, err := os.ReadFile(p)
					if err != nil {
						t.Fatal(err)
					}
					want, err := os.ReadFile(strings.TrimSuffix(p, ".rql") + ".csv")
					if err != nil {
						t.Fatal(err)
					}
					for _, name := range localFile.FindAllStringSubmatch(string(src), -1) {
						if !there[name[1]] {
							there[name[1]] = true
							put(t, s, filepath.Join(shared, "data", name[1]), name[1])
						}
					}
					got, err := enginetest.Run(t, cfg, nil, filepath.Base(p), unlocal.Replace(string(src)))
					if err == nil {
						err = compare(got, string(want), strings.HasPrefix(string(src), "-- ordered"))
					}
					if err != nil {
						t.Errorf("%s: %v", filepath.Base(p), err)
					}
				}
			})
		})
	}
}

var localFile = regexp.MustCompile(`'\./([^']+)'`)
