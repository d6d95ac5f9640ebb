package engine_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// several is a helper that runs a test with parallel writers, both in this process and on a
// fakeCluster.
func several(t *testing.T, splitBytes int64, test func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore)) {
	t.Helper()
	for _, name := range []string{"here", "elsewhere"} {
		t.Run(name, func(t *testing.T) {
			s, err := sdfs.Open(t.Context(), sdfs.Config{Dir: t.TempDir()})
			check(t, err)
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			cfg := engine.Config{Files: s.Store, Alloc: mem, Parallelism: 4, SplitBytes: splitBytes}
			if name == "elsewhere" {
				cfg.Remote, cfg.Run = true, (&fakeCluster{files: s.Store}).run
			}
			e := engine.New(cfg)
			test(t, e, s)
			check(t, e.Close())
			check(t, s.Close())
			mem.AssertSize(t, 0)
		})
	}
}

// numbered returns a CSV file with n rows.
func numbered(n int) string {
	var sb strings.Builder
	sb.WriteString("n,s\n")
	for i := range n {
		fmt.Fprintf(&sb, "%d,row %d %s\n", i, i, strings.Repeat("x", i%50))
	}
	return sb.String()
}

// A file written by several tasks contains all rows in order, uses few blocks, and is reported
// once.
func TestWrittenTogether(t *testing.T) {
	text := numbered(300_000)
	several(t, 64<<10, func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore) {
		put(t, s.Store, "in.csv", text, sdfs.Replace)
		h := &recorder{}
		check(t, e.NewSession(nil).Run(t.Context(), "test", `
			FROM 'in.csv' TEE INTO 'all.csv' FILTER n % 3 = 0 TRANSFORM n TEE INTO 'parts/' (format = 'csv') FILTER n < 900 INTO 'some.jsonl';
			FROM 'parts/*' AGGREGATE count(*) AS c, sum(n) AS s;`, h))
		if got := content(t, s.Store, "all.csv"); got != text {
			t.Errorf("a copy of %d bytes has %d, or others", len(text), len(got))
		}
		var want strings.Builder
		for i := range 300 {
			fmt.Fprintf(&want, "{\"n\":%d}\n", 3*i)
		}
		if got := content(t, s.Store, "some.jsonl"); got != want.String() {
			t.Errorf("got %s", got)
		}
		if want := "c,s\n100000,14999850000\n"; h.String() != want {
			t.Errorf("the parts have %s", h)
		}
		slices.Sort(h.notices)
		if want := []string{
			"wrote 100,000 rows to parts/ in the file store",
			"wrote 300 rows to some.jsonl in the file store; run 'rainsql fs get some.jsonl .' to download it",
			"wrote 300,000 rows to all.csv in the file store; run 'rainsql fs get all.csv .' to download it",
		}; !slices.Equal(h.notices, want) {
			t.Errorf("told %q", h.notices)
		}
		if rows := h.rows(); !slices.Equal(rows, []int64{400_300, 1}) {
			t.Errorf("rows %v", rows)
		}
		for name, most := range map[string]int{"all.csv": 4 * 300, "some.jsonl": 4} {
			info, err := s.Stat(t.Context(), name)
			check(t, err)
			if info.Blocks > most {
				t.Errorf("%s has %d blocks", name, info.Blocks)
			}
			t.Log(name, info.Blocks)
		}
	})
}

// Appended rows start on a new line and have no header.
func TestAppendedTogether(t *testing.T) {
	several(t, 1000, func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore) {
		text := numbered(500)
		_, rows, _ := strings.Cut(text, "\n")
		put(t, s.Store, "in.csv", text, sdfs.Replace)
		put(t, s.Store, "cut.csv", "n,s\n7,seven", sdfs.Replace)
		put(t, s.Store, "empty.csv", "", sdfs.Replace)
		put(t, s.Store, "head.csv", "n,s", sdfs.Replace)
		for name, want := range map[string]string{
			"cut.csv": "n,s\n7,seven\n" + rows, "empty.csv": text, "head.csv": text, "new.csv": text,
		} {
			for round := range 2 {
				check(t, e.NewSession(nil).Run(t.Context(), "test",
					"FROM 'in.csv' INTO '"+name+"' (mode = 'append')", &recorder{}))
				if got := content(t, s.Store, name); got != want {
					t.Errorf("%s, round %d: got\n%s", name, round, got)
				}
				want += rows
			}
		}
	})
}

// A failed query discards everything that its tasks wrote.
func TestFailedTogether(t *testing.T) {
	several(t, 64<<10, func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore) {
		put(t, s.Store, "in.csv", numbered(200_000), sdfs.Replace)
		put(t, s.Store, "old/1.csv", "n\n1\n", sdfs.Replace)
		put(t, s.Store, "old.csv", "n\n1\n", sdfs.Replace)
		before := s.Usage()
		for query, why := range map[string]string{
			"FROM 'in.csv' TEE INTO 'a.csv' TEE INTO 'd/' TRANSFORM 1 // (n - 190000) AS n INTO 'old.csv'":    "division by zero",
			"FROM 'in.csv' TEE INTO 'a.csv' TRANSFORM 1 // (n - 190000) AS n INTO 'old/'":                     "division by zero",
			"FROM 'in.csv' TEE INTO 'a.csv' TRANSFORM n INTO 'old/' (mode = 'error')":                         "old/: directory is not empty",
			"FROM 'in.csv' TEE INTO 'd/' INTO 'old.csv' (mode = 'append')":                                    "the header does not match",
			"FROM 'in.csv' TEE INTO 'd/' TRANSFORM n INTO 'old.csv' (mode = 'error')":                         "already exists",
			"FROM 'in.csv' TRANSFORM CASE WHEN n = 190000 THEN ',' ELSE s END AS s INTO 'a.csv' (quote = '')": "must be quoted",
		} {
			h := &recorder{}
			err := e.NewSession(nil).Run(t.Context(), "test", query, h)
			if err == nil || !strings.Contains(err.Error(), why) || len(h.notices) > 0 {
				t.Errorf("%s: %v, %q", query, err, h.notices)
			}
		}
		list, err := s.List(t.Context(), "")
		check(t, err)
		if names := each(list, func(i sdfs.FileInfo) string { return i.Name }); !slices.Equal(names,
			[]string{"in.csv", "old.csv", "old/1.csv"}) {
			t.Errorf("there is %q", names)
		}
		if a, b := content(t, s.Store, "old.csv"), content(t, s.Store, "old/1.csv"); a != "n\n1\n" || b != a {
			t.Errorf("%q, %q", a, b)
		}
		report, err := s.Check(t.Context(), nil)
		check(t, err)
		after := s.Usage()
		if len(report.Orphans) > 0 || len(report.Faults) > 0 || after.DiskBytes-after.DeadBytes > before.DiskBytes {
			t.Errorf("left behind: %v, %v, %+v, before %+v", report.Orphans, report.Faults, after, before)
		}
	})
}

// An empty result produces a file with only a header, or an empty file if the format has no header.
// Appending an empty result changes nothing.
func TestNothingTogether(t *testing.T) {
	several(t, 1000, func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore) {
		put(t, s.Store, "in.csv", numbered(500), sdfs.Replace)
		for _, query := range []string{
			"FROM 'in.csv' FILTER n < 0 TRANSFORM n, s",
			"FROM 'in.csv' FILTER n < 0 AGGREGATE count(*) AS n BY s TRANSFORM n, s",
			"FROM 'in.csv' AS a JOIN 'in.csv' AS b ON a.n = b.n FILTER a.s = b.s || 'x' TRANSFORM a.n AS n, b.s AS s",
		} {
			for name, want := range map[string]string{"e.csv": "n,s\n", "e.tsv": "n\ts\n", "e.jsonl": ""} {
				for _, mode := range []string{"replace", "append", "append"} {
					check(t, e.NewSession(nil).Run(t.Context(), "test",
						query+" INTO '"+name+"' (mode = '"+mode+"')", &recorder{}))
					info, err := s.Stat(t.Context(), name)
					check(t, err)
					if got := content(t, s.Store, name); got != want || info.Size != int64(len(want)) {
						t.Errorf("%s INTO %s, mode %s: %q", query, name, mode, got)
					}
				}
				check(t, s.Remove(t.Context(), name))
			}
			check(t, e.NewSession(nil).Run(t.Context(), "test", query+" INTO 'd/' (format = 'csv')", &recorder{}))
			list, err := s.List(t.Context(), "d/*")
			check(t, err)
			if len(list) != 1 || content(t, s.Store, list[0].Name) != "n,s\n" {
				t.Errorf("%s INTO a folder: %v", query, list)
			}
		}
	})
}

// A scan feeds two ordered outputs. It must not deadlock if a filter before one of the outputs
// drops long sequences of rows.
func TestTeeBeforeFilter(t *testing.T) {
	text := numbered(500_000)
	several(t, 4<<20, func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore) {
		put(t, s.Store, "in.csv", text, sdfs.Replace)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		h := &recorder{}
		check(t, e.NewSession(nil).Run(ctx, "test", `
			FROM 'in.csv' TEE INTO 'all.csv.gz' FILTER n < 150000 OR n = 499999 INTO 'some.csv.gz';
			FROM 'all.csv.gz' AGGREGATE count(*) AS n;
			FROM 'some.csv.gz' AGGREGATE count(*) AS n, max(n) AS last`, h))
		if want := "n\n500000\nn,last\n150001,499999\n"; h.String() != want {
			t.Errorf("got %q, want %q", h, want)
		}
	})
}

// Concurrent appends to a file that does not exist yet all succeed.
func TestBegunAtOnce(t *testing.T) {
	several(t, 1<<20, func(t *testing.T, e *engine.Engine, s *sdfs.EmbeddedStore) {
		for round := range 20 {
			name := fmt.Sprintf("%d.csv", round)
			var queries sync.WaitGroup
			for who := range 3 {
				queries.Go(func() {
					src := fmt.Sprintf("FROM range(3) TRANSFORM value + %d AS n INTO '%s' (mode = 'append')",
						10*who, name)
					if err := e.NewSession(nil).Run(t.Context(), "test", src, &recorder{}); err != nil {
						t.Error(err)
					}
				})
			}
			queries.Wait()
			lines := strings.Split(strings.TrimSpace(content(t, s.Store, name)), "\n")
			slices.Sort(lines)
			if got := strings.Join(lines, " "); got != "0 1 10 11 12 2 20 21 22 n" {
				t.Errorf("%s: %s", name, got)
			}
		}
	})
}
