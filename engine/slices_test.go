package engine_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/exec/task/tasktest"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters"
)

// A logFile is a growing file together with its expected rows. Each row has the file name, a
// number, a text length, the line and the offset.
type logFile struct {
	name       string
	text, rows string
	there      int   // bytes written so far
	from, to   int64 // the current slice
}

func newLog(name string, rows int) *logFile {
	l := &logFile{name: name, text: "n,text\r\n"}
	for i := range rows {
		text := []string{"plain", "a\n\"7\",b\r\n8,c\n", ""}[i%3]
		l.rows += fmt.Sprintf("%s,%d,%d,%d,%d\n", name, i, len(text), 1+strings.Count(l.text, "\n"), len(l.text))
		l.text += fmt.Sprintf("%d,\"%s\"\n", i, strings.ReplaceAll(text, `"`, `""`))
	}
	return l
}

// input is the part of the file that has been written so far.
type input struct{ *bytes.Reader }

func (input) Forget(int64) {}
func (input) Close() error { return nil }

// grow appends to the file and finds the next slice.
func (l *logFile) grow(t *testing.T, s *sdfs.Store, bytesMore int) {
	t.Helper()
	more := l.text[l.there:min(len(l.text), l.there+bytesMore)]
	check(t, s.Append(t.Context(), l.name, []byte(more)))
	l.there += len(more)
	l.from = l.to
	var err error
	l.to, err = formats.WholeRowsEnd(t.Context(), input{bytes.NewReader([]byte(l.text[:l.there]))}, l.from, 0, l.name,
		connect.Options{Format: "csv"})
	check(t, err)
}

// slicing wraps a runner so that it reads only the current slice of each file.
func slicing(run engine.GraphRunner, logs []*logFile) engine.GraphRunner {
	return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		for _, in := range g.Inputs {
			for i := range in.Files {
				f, l := &in.Files[i], logs[i]
				f.From, f.Size = l.from, l.to
				if l.there%2 == 0 { // in the other half of the cases, the reader must count the lines itself
					f.Lines = int64(strings.Count(l.text[:l.from], "\n"))
				}
			}
		}
		return run(ctx, g, rt, stats)
	}
}

// follow reads two growing files slice by slice. After each slice, it also reads the files in full.
func follow(t *testing.T, s *sdfs.Store, cfg engine.Config, epochs int) {
	t.Helper()
	r := rand.New(rand.NewPCG(1, 1))
	logs := []*logFile{newLog("logs/a.csv", 40*epochs), newLog("logs/b.csv", 10*epochs)}
	cfg.Run = slicing(cfg.Run, logs)
	const source = "FROM 'logs/*.csv' (columns = (n INT, text STRING)) "
	got := map[string]string{}
	for i := range epochs {
		for _, l := range logs {
			more := r.IntN(2 * len(l.text) / epochs)
			switch i {
			case 0:
				more = 20 // grow by enough bytes to complete the header
			case epochs - 1:
				more = len(l.text)
			}
			l.grow(t, s, more)
		}
		rows, err := enginetest.Run(t, cfg, nil, "test",
			source+"TRANSFORM _file, n, length(text) AS t, _line AS l, _offset AS o")
		check(t, err)
		for row := range strings.Lines(rows) {
			name, _, _ := strings.Cut(row, ",")
			got[name] += row
		}
		complete := 0
		for _, l := range logs {
			complete += strings.Count(got[l.name], "\n")
			l.from = 0
		}
		// The counts that were cached for slices must not be used for the whole file.
		count, err := enginetest.Run(t, cfg, nil, "test", source+"AGGREGATE count(*) AS c")
		check(t, err)
		if want := fmt.Sprintf("c\n%d\n", complete); count != want {
			t.Errorf("epoch %d: %q, want %q", i, count, want)
		}
	}
	for _, l := range logs {
		if got[l.name] != l.rows {
			t.Errorf("%s: got\n%s\nwant\n%s", l.name, got[l.name], l.rows)
		}
	}
	wrong := logs[1]
	line := 1 + strings.Count(wrong.text, "\n")
	wrong.text += "x,y\n"
	logs[0].grow(t, s, 0)
	wrong.grow(t, s, 4)
	want := fmt.Sprintf("logs/b.csv:%d: column \"n\": ", line)
	if _, err := enginetest.Run(t, cfg, nil, "test", source); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("%v, want %s…", err, want)
	}
}

// A graph whose inputs are slices returns the rows that start in those slices, whether the graph
// runs in one process or is split into parts.
func TestSlices(t *testing.T) {
	for name, run := range map[string]engine.GraphRunner{"whole": task.RunGraph, "parts": tasktest.InParts(3)} {
		t.Run(name, func(t *testing.T) {
			s, err := sdfs.Open(t.Context(), sdfs.Config{Dir: t.TempDir()})
			check(t, err)
			defer s.Close()
			here := func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
				o := places.NewWorkerOpener(s.Store, g, false)
				own := *rt
				own.Opener = o
				return run(ctx, g, &own, stats)
			}
			follow(t, s.Store, engine.Config{
				Files: s.Store, Remote: true, Parallelism: 3, SplitBytes: 50, Run: here,
			}, 12)
		})
	}
}

// TestSlicesOnCluster is like TestSlices, but runs on three servers.
func TestSlicesOnCluster(t *testing.T) {
	clusters.Queries(t, 3, func(t *testing.T, s *sdfs.Store, cfg engine.Config) {
		cfg.SplitBytes = 50
		follow(t, s, cfg, 6)
	})
}
