package process

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/terminal/render"
)

var memorySeed = flag.Uint64("memory-seed", 0, "with -chaos, the seed for the queries of TestMemory (0 picks a random seed)")

// discard is a result handler that drops all rows and sleeps after each batch.
type discard struct{ wait time.Duration }

func (d discard) Rows(schema types.Schema) (connect.Sink, error) {
	s, err := render.New(io.Discard, "null", schema, render.Options{})
	return slowSink{s, d.wait}, err
}

type slowSink struct {
	connect.Sink
	wait time.Duration
}

func (s slowSink) Write(cols []arrow.Array, rows int) error {
	time.Sleep(s.wait)
	return s.Sink.Write(cols, rows)
}

func (discard) Text(string) error   { return nil }
func (discard) Notice(string)       {}
func (discard) Done(engine.Summary) {}

// heavy lists queries that try to use a lot of memory. {n} is replaced by a row count, and {t} by a
// string expression whose values are either distinct or largely the same.
var heavy = []string{
	"FROM range({n}) TRANSFORM {t} AS t SORT t DESC",
	"FROM range({n}) TRANSFORM {t} AS t, value AS v SORT v % 1000, t LIMIT 100000",
	"FROM range({n}) TRANSFORM {t} AS t DISTINCT AGGREGATE count(*) AS n",
	"FROM range({n}) TRANSFORM {t} AS t AGGREGATE count(*) AS n BY t",
	"FROM range({n}) AGGREGATE string_agg({t}, ', ') AS s BY value % 3 AS k TRANSFORM length(s) AS n",
	"FROM range({n}) AGGREGATE list({t}) AS s, median(value) AS m, count(DISTINCT value) AS d",
	"FROM range({n}) TRANSFORM range(value % 1000) AS r, {t} AS t UNNEST r AS e AGGREGATE count(*) AS n BY e, t",
	"FROM range({n}) TRANSFORM range({n}) AS r UNNEST r AS e SORT e DESC",
	"FROM range({n}) AS a CROSS JOIN range({n}) AS b SORT a.value * b.value LIMIT 10",
	"FROM range({n}) CROSS JOIN (FROM range(1000) TRANSFORM value AS w) TRANSFORM value + w AS v, {t} AS t DISTINCT",
	"FROM range({n}) TRANSFORM value, {t} AS t JOIN (FROM range({n}) TRANSFORM value AS w, {t} AS u) AS b ON value = b.w SORT u",
	"FROM range({n}) EXTEND {t} AS t EXTEND row_number() OVER (PARTITION BY value % 7 ORDER BY t) AS r, list(t) OVER (ORDER BY value ROWS 100 PRECEDING) AS l",
	"FROM range({n}) EXTEND sum(value) OVER (ORDER BY value DESC) AS s, string_agg({t}, '') OVER (ORDER BY value ROWS 1000 PRECEDING) AS t AGGREGATE max(length(t)) AS n",
	"FROM range({n}) AS a FILTER a.value IN (FROM range({n}) TRANSFORM value * 2) EXTEND (FROM range(1000) AS b FILTER b.value = a.value AGGREGATE count(*)) AS n SORT n",
	"FROM 'signs.csv' AS a JOIN 'signs.csv' AS b ON a.Category = b.Category SORT a.OBJECTID, b.OBJECTID",
	"FROM 'signs.csv' AS a CROSS JOIN range({n}) AS b SORT a.GlobalID, b.value",
	"FROM 'signs.csv' AS a CROSS JOIN range(100) AS b AGGREGATE count(*) AS n BY a.GlobalID, b.value, a.Notes",
	"FROM range({n}) TRANSFORM {t} AS t UNION (FROM range({n}) TRANSFORM {t} || 'x' AS t)",
	"FROM range({n}) TRANSFORM {t} AS t",
	"FROM range({n}) FILTER value IN (1" + strings.Repeat(", 2 * value", 20_000) + ") SORT value",
	"FROM range({n}) TRANSFORM value % 100000 AS k, {t} AS t AGGREGATE min(t) AS a, max(t) AS b, list(k) AS c BY k SORT k",
	"FROM range({n}) AGGREGATE approx_count_distinct(value) AS d, quantile(value, 0.3) AS q, mode({t}) AS m BY value % 10000 AS k SORT m",
	"FROM 'signs.csv' AS a UNNEST range({n}) AS e SORT GlobalID, e DESC",
	"FROM 'signs.csv' EXTEND list(GlobalID) OVER (PARTITION BY Category ORDER BY OBJECTID) AS l AGGREGATE count(*) AS n BY l",
	"FROM 'signs.csv' TRANSFORM OBJECTID AS value TRANSFORM {t} AS t INTERSECT (FROM range({n}) TRANSFORM {t} AS t)",
}

var texts = []string{
	"value::STRING", "repeat('x', 1000) || value::STRING", "repeat(value::STRING, 10000)", "repeat('x', 1000000)",
	"replace(repeat('ab', 500), 'a', value::STRING)",
	"regexp_replace(repeat('a-', 300), '-', value::STRING, 'g')", "md5(value::STRING)", "to_json(range(value % 1000))",
	"lpad(value::STRING, 5000, 'x')",
}

var numeral = regexp.MustCompile(`\d{4,}`)

// randomQuery returns a query that may need an arbitrary amount of memory.
func randomQuery(rnd *rand.Rand) string {
	settings := fmt.Sprintf("SET time_limit = %ds; ", 2+rnd.IntN(8))
	if rnd.IntN(2) == 0 {
		settings += "SET memory_limit = 100TB; "
	}
	if rnd.IntN(3) == 0 {
		settings += "SET parallelism = 1000; "
	}
	power := func(most int) int { // a random digit times a random power of ten
		n := 1 + rnd.IntN(9)
		for range rnd.IntN(most) {
			n *= 10
		}
		return n
	}
	if rnd.IntN(3) == 0 {
		calls := slices.Sorted(maps.Keys(enginetest.CallsOverMemoryLimit))
		name := calls[rnd.IntN(len(calls))]
		by := power(4)
		call := numeral.ReplaceAllStringFunc(enginetest.CallsOverMemoryLimit[name], func(s string) string {
			n, _ := strconv.Atoi(s)
			return strconv.Itoa(max(1, n/100*by))
		})
		verb := "TRANSFORM"
		if name == "string_agg" {
			verb = "AGGREGATE"
		}
		return fmt.Sprintf("%sFROM range(1, %d) %s %s AS x", settings, 1+power(6), verb, call)
	}
	return settings + strings.NewReplacer("{n}", strconv.Itoa(power(8)), "{t}", texts[rnd.IntN(len(texts))]).
		Replace(heavy[rnd.IntN(len(heavy))])
}

// TestMemory runs queries that need more memory than is available. No server may crash or exceed
// its limit, and small queries must still succeed.
func TestMemory(t *testing.T) {
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	const soon = 30 * time.Second // latency limit for a small query while all slots are busy
	clients, memory, span, seed := 8, int64(256_000_000), 5*time.Second, uint64(1)
	if *chaos > 0 {
		memory, span, seed = 2_000_000_000, *chaos, cmp.Or(*memorySeed, rand.Uint64())
		t.Logf("-memory-seed %d", seed)
	}
	most := memory + max(memory/4, 128_000_000) // the headroom that the manual recommends
	c := New(t, program(t), Options{Servers: 3, Args: []string{"--memory", fmt.Sprint(memory)}})
	q := newQuerying(t, c, 10_000)
	for _, s := range c.Servers {
		c.must(s.bound(2*most+2<<30), "") // keep a bug from exhausting the machine's memory
	}
	ctx, cancel := context.WithTimeout(t.Context(), span)
	defer cancel()
	var asked sync.Map // current query of each client
	var done, answered, refused atomic.Int64
	var slowest time.Duration // latency of the slowest small query
	var work sync.WaitGroup
	for i := range clients {
		work.Go(func() {
			cfg := engine.Config{
				Files: q.store, Remote: true, MaxTasks: state.MaxSlots,
				Run: queryclient.NewRunner(c.Client(i % len(c.Servers))),
			}
			rnd := rand.New(rand.NewPCG(seed, uint64(i)))
			for ctx.Err() == nil {
				src := randomQuery(rnd)
				asked.Store(i, src)
				e := engine.New(cfg)
				err := e.NewSession(nil).Run(ctx, "heavy.rql", src,
					discard{time.Duration(rnd.IntN(2)*rnd.IntN(100)) * time.Millisecond})
				if err := e.Close(); err != nil {
					t.Error(err)
				}
				done.Add(1)
				if err != nil {
					refused.Add(1)
				}
				if *chaos > 0 {
					t.Logf("%.300s\n\t%.300v", src, err)
				}
			}
		})
	}
	work.Go(func() {
		for ctx.Err() == nil {
			slowest = max(slowest, q.check(smallQueries[rand.IntN(len(smallQueries))]))
			answered.Add(1)
		}
	})
	over := map[*Server]bool{}
	for ctx.Err() == nil {
		time.Sleep(100 * time.Millisecond)
		for _, s := range c.Servers {
			if !s.Running() {
				t.Errorf("%s has ended", s.Name)
				cancel()
			} else if held := s.peak(t); held > most && !over[s] {
				over[s] = true
				t.Errorf("%s has taken %d MB; its limit is %d MB. %s", s.Name, held>>20, most>>20, s.heap(t))
				asked.Range(func(_, src any) bool {
					t.Logf("asked: %.300s", src)
					return true
				})
			}
		}
	}
	work.Wait()
	for _, s := range c.Servers {
		t.Logf("%s has taken %d MB at most, of %d MB", s.Name, s.peak(t)>>20, most>>20)
	}
	within(t, "the slowest small query", slowest, soon)
	t.Logf("%d heavy queries, of which %d failed, and %d small ones", done.Load(), refused.Load(), answered.Load())
}

var smallQueries = asked[:4]

// peak returns the peak resident set size of the process in bytes.
func (s *Server) peak(t *testing.T) int64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid))
	if err != nil {
		t.Log(err) // the process has just exited
		return 0
	}
	_, text, _ := bytes.Cut(status, []byte("VmHWM:"))
	var kb int64
	_, _ = fmt.Sscan(string(text), &kb) // an exited process has no VmHWM line
	return kb << 10
}

// heap saves a heap profile of the server and returns a message with its path.
func (s *Server) heap(t *testing.T) string {
	resp, err := http.Get("http://" + s.HTTPAddr() + "/debug/pprof/heap")
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err.Error()
	}
	path := filepath.Join(t.ArtifactDir(), s.Name+".heap")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return err.Error()
	}
	return "With -artifacts its heap is in " + path
}
