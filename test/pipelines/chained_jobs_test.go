package pipelines

import "testing"

// A job that follows another job's output must work even if it starts while that output has only a
// header.
func TestJobWaitsForFirstRow(t *testing.T) {
	t.Parallel()
	u, _ := newCluster(t, 1, nil)
	u.run("TRANSFORM 1 AS n LIMIT 0 INTO 'numbers.csv'")
	u.run("CREATE JOB largest AS FROM 'numbers.csv' FOLLOW AGGREGATE max(n) AS n INTO 'largest.csv'")
	u.awaitOutput("job show largest", "waiting")
	u.run("FROM (VALUES (9), (10)) AS t(n) INTO 'numbers.csv' (mode = 'append')")
	u.awaitRows("FROM 'largest.csv'", "10") // if compared as strings, 9 would be larger than 10
}
