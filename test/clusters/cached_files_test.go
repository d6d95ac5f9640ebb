package clusters

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/render"
)

// csvResult is a result handler that collects the output as CSV.
type csvResult struct{ bytes.Buffer }

func (r *csvResult) Rows(s types.Schema) (connect.Sink, error) {
	return render.New(&r.Buffer, "csv", s, render.Options{})
}
func (r *csvResult) Text(text string) error { _, err := r.WriteString(text); return err }
func (r *csvResult) Notice(text string)     { r.WriteString("notice: " + text + "\n") }
func (*csvResult) Done(engine.Summary)      {}

// A reader is a user whose client caches the files that it has opened.
type reader struct {
	engine    *engine.Engine
	session   *engine.Session
	close     func() error
	validated atomic.Int64 // number of graphs planned from cached files that then ran
	refused   atomic.Int64 // graphs rejected because a cached file had changed
}

func newReader(c *Cluster, server int) *reader {
	r := &reader{}
	cl := c.Client(server)
	s := files.OpenStore(cl)
	run := queryclient.NewRunner(cl)
	r.engine = engine.New(engine.Config{
		Parallelism: 2, Files: s, Remote: true,
		Run: func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			report, err := run(ctx, g, rt, stats)
			if len(rt.Validate) > 0 && err == nil {
				r.validated.Add(1)
			} else if len(rt.Validate) > 0 && errors.Is(err, dag.ErrChanged) {
				r.refused.Add(1)
			}
			return report, err
		},
	})
	r.session = r.engine.NewSession(nil)
	r.close = func() error { return errors.Join(r.engine.Close(), s.Close()) }
	return r
}

// ask runs a query and returns its result, or the first line of its error.
func (r *reader) ask(t *testing.T, query string) string {
	h := &csvResult{}
	if err := r.session.Run(t.Context(), "test", query, h); err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return "error: " + first
	}
	return h.String()
}

// TestCachedFiles checks that a query planned from cached files still sees every write, creation,
// rename and removal that another client made before the query started.
func TestCachedFiles(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		other := files.OpenStore(c.Client())
		defer other.Close()
		users := []*reader{newReader(c, 0), newReader(c, 1), newReader(c, 2)}
		write := func(name, text string, mode sdfs.Mode) func() error {
			return func() error {
				w, err := other.Create(t.Context(), name, mode)
				if err != nil {
					return err
				}
				if _, err := w.Write([]byte(text)); err != nil {
					return err
				}
				return w.Commit(t.Context())
			}
		}
		for _, u := range users {
			defer u.close()
		}
		writer := newReader(c, 0)
		defer writer.close()
		query := func(text string) func() error {
			return func() error { return writer.session.Run(t.Context(), "test", text, &csvResult{}) }
		}
		const all, sum, text, many, parquet = "FROM 'a.csv' SORT n", "FROM 'a.csv' AGGREGATE sum(n) AS s",
			"SELECT word FROM 'a.csv' WHERE n = 2", "FROM 'd/*.csv' AGGREGATE count(*) AS n", "FROM 'p.parquet'"
		for _, step := range []struct {
			what   string
			change func() error
			want   map[string]string
		}{
			{"new", write("a.csv", "n,word\n1,x\n2,y\n", sdfs.Replace),
				map[string]string{all: "n,word\n1,x\n2,y\n", sum: "s\n3\n", text: "word\ny\n"}},
			{"replaced by as many bytes", write("a.csv", "n,word\n5,x\n2,z\n", sdfs.Replace),
				map[string]string{all: "n,word\n2,z\n5,x\n", sum: "s\n7\n", text: "word\nz\n"}},
			{"longer", write("a.csv", "3,w\n", sdfs.Append),
				map[string]string{all: "n,word\n2,z\n3,w\n5,x\n", sum: "s\n10\n", text: "word\nz\n"}},
			{"other columns", write("a.csv", "word,n\nv,2\n", sdfs.Replace),
				map[string]string{all: "word,n\nv,2\n", sum: "s\n2\n", text: "word\nv\n"}},
			{"one column less", write("a.csv", "n,m\n2,3\n", sdfs.Replace), map[string]string{
				all: "n,m\n2,3\n", sum: "s\n2\n", text: `error: test:1:8: column "word" does not exist in a.csv`,
			}},
			{"text for numbers", write("a.csv", "n,word\none,u\n", sdfs.Replace),
				map[string]string{all: "n,word\none,u\n", sum: "error: test:1:24: sum"}},
			{"removed", func() error {
				return other.Remove(t.Context(), "a.csv")
			}, map[string]string{
				all: `error: test:1:6: file "a.csv" does not exist in the file store`,
				sum: `error: test:1:6: file "a.csv" does not exist in the file store`,
			}},
			{"recreated", write("a.csv", "n,word\n1,x\n2,y\n", sdfs.MustNotExist),
				map[string]string{all: "n,word\n1,x\n2,y\n", sum: "s\n3\n", text: "word\ny\n"}},
			{"another file of the name", func() error {
				if err := write("b.csv", "n,word\n2,b\n", sdfs.Replace)(); err != nil {
					return err
				}
				if err := other.Remove(t.Context(), "a.csv"); err != nil {
					return err
				}
				return other.Rename(t.Context(), "b.csv", "a.csv")
			}, map[string]string{all: "n,word\n2,b\n", sum: "s\n2\n", text: "word\nb\n"}},
			{"a file in a folder", write("d/1.csv", "n\n1\n", sdfs.Replace), map[string]string{many: "n\n1\n"}},
			{"two files", write("d/2.csv", "n\n1\n2\n", sdfs.Replace), map[string]string{many: "n\n3\n"}},
			{"one replaced", write("d/1.csv", "n\n1\n5\n6\n", sdfs.Replace), map[string]string{many: "n\n5\n"}},
			{"one removed", func() error {
				return other.Remove(t.Context(), "d/2.csv")
			}, map[string]string{many: "n\n3\n"}},
			{"Parquet", query("TRANSFORM 1 AS a INTO 'p.parquet'"), map[string]string{parquet: "a\n1\n"}},
			{"another name", query("TRANSFORM 1 AS b INTO 'p.parquet' (mode = 'replace')"),
				map[string]string{parquet: "b\n1\n"}},
			{"more columns", query("TRANSFORM 'x' AS a, 2 AS b INTO 'p.parquet' (mode = 'replace')"),
				map[string]string{parquet: "a,b\nx,2\n"}},
		} {
			if err := step.change(); err != nil {
				t.Fatalf("%s: %v", step.what, err)
			}
			for range 4 { // the third run hits the cache
				for query, want := range step.want {
					for i, u := range users {
						if got := u.ask(t, query); got != want &&
							!(strings.HasPrefix(want, "error: ") && strings.HasPrefix(got, want)) {
							t.Errorf("%s, user %d: %s: %q, not %q", step.what, i, query, got, want)
						}
					}
				}
			}
		}
		for i, u := range users {
			if u.validated.Load() < 20 || u.refused.Load() < 3 {
				t.Errorf("user %d: %d queries with cached files, and %d refused",
					i, u.validated.Load(), u.refused.Load())
			}
		}
	})
}

// TestCachedFilesWhileWriting checks that, under continuous writes, a query with cached files sees
// every change that was acknowledged before it started.
func TestCachedFilesWhileWriting(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		other := files.OpenStore(c.Client())
		defer other.Close()
		var written atomic.Int64
		write := func(n int64) {
			Put(t, other, "count.csv", fmt.Appendf(nil, "n\n%d\n", n))
			written.Store(n)
		}
		write(1)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		var work sync.WaitGroup
		for i := range 6 {
			u := newReader(c, i%3)
			work.Go(func() {
				defer u.close()
				for ctx.Err() == nil {
					least := written.Load()
					var got int64
					if answer := u.ask(t, "FROM 'count.csv'"); scan(answer, &got) != nil || got < least ||
						got > written.Load()+1 {
						t.Errorf("%q, after %d was written", answer, least)
					}
					time.Sleep(time.Duration(5+i) * time.Millisecond)
				}
				if u.validated.Load() == 0 {
					t.Error("no query had its file from the cache")
				}
			})
		}
		for n := int64(2); ctx.Err() == nil; n++ {
			time.Sleep(time.Duration(n%7) * 50 * time.Millisecond)
			write(n)
		}
		work.Wait()
	})
}

func scan(answer string, n *int64) error {
	_, err := fmt.Sscanf(answer, "n\n%d\n", n)
	return err
}

// TestRandomResultsAreNotCached checks that a query that calls random() is re-executed even if its
// input is unchanged.
func TestRandomResultsAreNotCached(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		put(t, s, "a.csv", []byte("n\n1\n2\n"))
		user := newReader(c, 0)
		defer user.close()
		answers := map[string]bool{}
		for range 4 {
			answers[user.ask(t, "FROM 'a.csv' TRANSFORM n + random() AS x")] = true
		}
		if len(answers) != 4 {
			t.Errorf("four queries have these answers: %v", answers)
		}
	})
}
