package engine_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Each step appends to the source and resumes the query from its checkpoint. The expected results
// were worked out by hand.
func TestChangingStreams(t *testing.T) {
	type step struct{ rows, want string }
	const users = "id,city,gone\n1,Oslo,false\n2,Rome,false\n"
	for name, tc := range map[string]struct {
		query string
		steps []step
	}{
		"an update is a deletion and an insertion": {
			"FROM './n.csv' FOLLOW AGGREGATE sum(n) AS s BY k EMIT CHANGES INTO 'out.csv'", []step{
				{"k,n\na,1\n", "_op,k,s\ninsert,a,1\n"},
				{"a,2\n", "_op,k,s\ninsert,a,1\ndelete,a,1\ninsert,a,3\n"},
				{"a,0\nb,5\n", "_op,k,s\ninsert,a,1\ndelete,a,1\ninsert,a,3\ninsert,b,5\n"},
			},
		},
		"a keyed source": {
			"FROM './n.csv' (key = id, delete = gone) FOLLOW AGGREGATE count(*) AS c BY city SORT city INTO 'out.csv'",
			[]step{
				{users, "city,c\nOslo,1\nRome,1\n"},
				{"1,Rome,false\n9,Bern,true\n", "city,c\nRome,2\n"},
				{"1,,true\n2,Bern,false\n2,,true\n", "city,c\n"},
				{"2,Oslo,false\n", "city,c\nOslo,1\n"},
			},
		},
		"an upsert": {
			"FROM './n.csv' (key = id, delete = gone) FOLLOW DROP gone INTO 'out.csv' (key = id)", []step{
				{users, "id,city\n1,Oslo\n2,Rome\n"},
				{"2,Bern,false\n", "id,city\n1,Oslo\n2,Bern\n"},
				{"1,,true\n", "id,city\n2,Bern\n"},
			},
		},
		"an outer join retracts its unmatched row": {
			"LET s = (FROM './n.csv' FOLLOW); FROM s AS a LEFT JOIN s AS b ON a.boss = b.id " +
				"TRANSFORM a.id, b.name SORT id INTO 'out.csv'", []step{
				{"id,boss,name\n1,2,Ann\n", "id,name\n1,\n"},
				{"2,1,Bob\n", "id,name\n1,Bob\n2,Ann\n"},
			},
		},
		"deduplication appends": {
			"FROM './n.csv' FOLLOW LIMIT 1 BY k INTO 'out.csv'", []step{
				{"k,n\nb,1\nb,2\n", "k,n\nb,1\n"},
				{"b,3\na,4\na,5\n", "k,n\nb,1\na,4\n"},
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			g := &growing{t: t}
			for _, s := range tc.steps {
				if _, err := enginetest.Run(t, g.add(s.rows), nil, "test", tc.query); err != nil {
					t.Fatal(err)
				}
				g.has("out.csv", s.want)
			}
		})
	}
}

// With mode = 'replace', an updating result resumes if it can and starts over otherwise.
func TestReplaceRestartsUpdatingResult(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	run := func(rows, source, target string) error {
		_, err := enginetest.Run(t, g.add(rows), nil, "test",
			"FROM './n.csv' "+source+" FOLLOW AGGREGATE sum(n) AS s BY k INTO 'out.csv' "+target)
		return err
	}
	check(t, run("k,n\na,1\n", "", ""))
	const floats = "(columns = (n FLOAT))"
	if err := run("a,0.5\n", floats, ""); err == nil || !strings.Contains(err.Error(), "add (mode = 'replace')") {
		t.Errorf("another type: %v", err)
	}
	check(t, run("", floats, "(mode = 'replace')"))
	g.has("out.csv", "k,s\na,1.5\n")
}

// A job rejects an edit to its query if the new output would conflict with, or omit, rows that were
// already written.
func TestEditsThatBreakOutput(t *testing.T) {
	const sums = "FROM './n.csv' FOLLOW AGGREGATE sum(n) AS s BY k "
	for _, tc := range []struct{ before, after, want string }{
		{sums + "EMIT CHANGES INTO 'a.csv'", sums + "SET s = s * 10 EMIT CHANGES INTO 'a.csv'", "would not match"},
		{sums + "INTO 'a.csv'", sums + "EMIT CHANGES INTO 'b.csv'", "would not match"},
		{"FROM './n.csv' FOLLOW DISTINCT INTO 'a.csv'", "FROM './n.csv' FOLLOW DISTINCT INTO 'b.csv'",
			"would be missing"},
	} {
		t.Chdir(t.TempDir())
		g := &growing{t: t}
		run := func(rows, text string) error {
			e := engine.New(g.add(rows))
			defer func() { check(t, e.Close()) }()
			return e.RunJob(t.Context(),
				engine.Job{Text: text, Folder: "system/jobs/1/", Report: func(engine.JobStatus) {}})
		}
		check(t, run("k,n\na,1\n", tc.before))
		if err := run("a,2\n", tc.after); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", tc.after, err, tc.want)
		}
	}
}
