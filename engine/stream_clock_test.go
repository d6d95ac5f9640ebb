package engine_test

import (
	"testing"
	"time"

	"github.com/rainsql/rainsql/internal/enginetest"
)

// A timedStep appends rows to n.csv, and resumes a query at the given time of day on 2026-01-01.
type timedStep struct{ at, rows, want string }

// runTimedSteps checks the contents of out.csv after each step.
func runTimedSteps(t *testing.T, query string, steps []timedStep) {
	t.Helper()
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	for _, s := range steps {
		now, err := time.Parse(time.DateTime, "2026-01-01 "+s.at)
		check(t, err)
		cfg := g.add(s.rows)
		cfg.Now = func() time.Time { return now }
		if _, err := enginetest.Run(t, cfg, nil, "test", query+" INTO 'out.csv'"); err != nil {
			t.Fatal(err)
		}
		g.has("out.csv", s.want)
	}
}

// A condition on now() applies to the earlier rows of an updating result too, wherever it appears.
func TestConditionsOnNow(t *testing.T) {
	const (
		from   = "FROM './n.csv' FOLLOW "
		recent = "ts > now() - INTERVAL '5 minutes'"
		keys   = "(FROM range(3) TRANSFORM value AS k, INTERVAL '5 minutes' AS age) AS t"
	)
	for _, query := range []string{
		from + "FILTER " + recent + " AGGREGATE count(*) AS n",
		from + "AGGREGATE count(*) FILTER (WHERE " + recent + ") AS n",
		from + "AGGREGATE sum(CASE WHEN " + recent + " THEN 1 ELSE 0 END) AS n",
		from + "EXTEND " + recent + " AS fresh AGGREGATE count_if(fresh) AS n",
		from + "FILTER ts > (SELECT now() - INTERVAL '5 minutes') AGGREGATE count(*) AS n",
		from + "JOIN " + keys + " ON n.k = t.k AND ts > now() - age AGGREGATE count(*) AS n",
		from + "LEFT JOIN " + keys + " ON n.k = t.k AND ts > now() - age AGGREGATE count(age) AS n",
		from + "FILTER EXISTS (FROM " + keys + " FILTER t.k = n.k AND ts > now() - age) AGGREGATE count(*) AS n",
	} {
		t.Run(query, func(t *testing.T) {
			runTimedSteps(t, query, []timedStep{
				{"10:01:00", "k,ts\n1,2026-01-01 10:00:00\n2,2026-01-01 10:01:00\n", "n\n2\n"},
				{"10:05:30", "1,2026-01-01 10:05:00\n", "n\n2\n"},
				{"10:20:00", "2,2026-01-01 10:19:00\n", "n\n1\n"},
			})
		})
	}
}

// A row of a keyed source keeps its proc_time() until the row changes.
func TestArrivalTimeOfKeyedRows(t *testing.T) {
	const from = "FROM './n.csv' (key = k) FOLLOW "
	for _, query := range []string{
		from + "TRANSFORM k, v, minute(proc_time()) AS m SORT k",
		from + "AGGREGATE max(minute(proc_time())) AS m BY k, v SORT k",
	} {
		runTimedSteps(t, query, []timedStep{
			{"10:01:00", "k,v\n1,a\n2,b\n", "k,v,m\n1,a,1\n2,b,1\n"},
			{"10:02:00", "3,c\n", "k,v,m\n1,a,1\n2,b,1\n3,c,2\n"},
			{"10:03:00", "1,d\n", "k,v,m\n1,d,3\n2,b,1\n3,c,2\n"},
		})
	}
}
