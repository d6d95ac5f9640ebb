package engine_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

// lines is the content of lines.txt. The third row belongs to the first minute and the last row to
// the second minute.
const lines = `2026-01-01 10:00:03 ERROR a
2026-01-01 10:00:41 INFO b
2026-01-01 10:00:59 ERROR a
no time at all
2026-01-01 10:01:07 ERROR b
`

// The event time can be computed by any row-wise verb, and EVENT TIME can appear after that verb or
// after FOLLOW.
func TestEventTimeBehindVerbs(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{
		"lines.txt": lines,
		"s.jsonl":   `{"ts":1767261603}` + "\n" + `{"ts":1767261667}` + "\n",
		"f.jsonl":   `{"ts":1767261603.5}` + "\n" + `{"ts":1767261667.25}` + "\n",
		"ms.jsonl":  `{"ts":1767261603000}` + "\n" + `{"ts":1767261667000}` + "\n",
		"us.jsonl":  `{"ts":1767261603000000}` + "\n" + `{"ts":1767261667000000}` + "\n",
		"ns.jsonl":  `{"ts":1767261603000000000}` + "\n" + `{"ts":1767261667000000000}` + "\n",
		"nest.json": `{"list":[{"at":"2026-01-01T10:00:03Z"},{"at":"2026-01-01T10:01:07Z"}]}` + "\n",
	}
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const (
		parse   = `PARSE line WITH '^(?P<at:TIMESTAMP>\d\S+ \S+) (?P<level>\w+) (?P<host>\w+)' `
		text    = `PARSE line WITH '^(?P<at>\d\S+ \S+) (?P<level>\w+) (?P<host>\w+)' `
		minutes = "AGGREGATE count(*) AS n BY tumble(at, 1m)"
		three   = "10:00=3\n10:01=1\n"
		two     = "10:00=1\n10:01=1\n"
	)
	for _, c := range []struct{ query, want string }{
		{"FROM './lines.txt' FOLLOW " + parse + "EVENT TIME at WATERMARK 5s " + minutes, three},
		{"FROM './lines.txt' FOLLOW EVENT TIME at WATERMARK 5s " + parse + minutes, three},
		{"FROM './lines.txt' FOLLOW EVENT TIME at WATERMARK 5s LATE INTO './late.csv' " + text + minutes, three},
		{"FROM './lines.txt' FOLLOW " + parse + minutes, three},
		{"FROM './lines.txt' FOLLOW " + parse + "TRANSFORM at, level EVENT TIME at FILTER level = 'ERROR' " + minutes,
			"10:00=2\n10:01=1\n"},
		{"LET p = (FROM './lines.txt' FOLLOW " + parse + " TRANSFORM at); FROM p EVENT TIME at " + minutes, three},
		{"FROM './lines.txt' FOLLOW EVENT TIME t " + parse + "RENAME at AS t FILTER host IS NOT NULL " +
			strings.Replace(minutes, "at,", "t,", 1), three},
		{"FROM './lines.txt' FOLLOW EVENT TIME at EXTEND TRY_CAST(left(line, 19) AS TIMESTAMP) AS at " + minutes, three},
		{"FROM './s.jsonl' FOLLOW EVENT TIME ts RENAME ts AS at " + minutes, two},
		{"FROM './f.jsonl' FOLLOW EVENT TIME ts RENAME ts AS at " + minutes, two},
		{"FROM './ms.jsonl' FOLLOW EVENT TIME ts RENAME ts AS at " + minutes, two},
		{"FROM './us.jsonl' FOLLOW RENAME ts AS at EVENT TIME at " + minutes, two},
		{"FROM './ns.jsonl' FOLLOW EVENT TIME at RENAME ts AS at " + minutes, two},
		{"FROM './ms.jsonl' (columns = (ts TIMESTAMP)) FOLLOW EVENT TIME ts RENAME ts AS at " + minutes, two},
		{"FROM './ms.jsonl' (columns = (ts STRING)) FOLLOW EVENT TIME ts RENAME ts AS at " + minutes, two},
		{"FROM './ms.jsonl' FOLLOW EVENT TIME ts SET ts = make_timestamp(ts * 1000) RENAME ts AS at " + minutes, two},
		{"FROM './ms.jsonl' FOLLOW AGGREGATE count(*) AS n BY tumble(make_timestamp(ts * 1000), 1m)", two},
		{"FROM './nest.json' (format = 'jsonl') FOLLOW UNNEST list AS e EXTEND e.at AS at EVENT TIME at " + minutes, two},
	} {
		for _, follow := range []bool{true, false} {
			query := c.query + " TRANSFORM substr(window_start::STRING, 12, 5) || '=' || n AS line"
			if !follow {
				query = strings.Replace(query, " FOLLOW", "", 1)
			}
			cfg := engine.WithCuts(engine.Config{Parallelism: 1}, func(path string) []int64 {
				size := int64(len(files[strings.TrimPrefix(path, "./")]))
				return []int64{size / 3, size}
			})
			got, err := enginetest.Run(t, cfg, nil, "test", query)
			if err != nil || sorted(got) != "line\n"+c.want {
				t.Errorf("%s\n%q, not %q: %v", query, got, c.want, err)
			}
		}
	}
	late, err := os.ReadFile("late.csv")
	if want := "line,at,level,host\nno time at all,,,\n"; err != nil || string(late) != want {
		t.Errorf("late rows are %q, not %q: %v", late, want, err)
	}
}

// An all-digit date is not mistaken for a Unix timestamp, and the suggested fix parses it.
func TestDatesOfDigits(t *testing.T) {
	t.Chdir(t.TempDir())
	for value, form := range map[string]string{
		"20260101100000": "%Y%m%d%H%M%S", "202601011000": "%Y%m%d%H%M", "20260101": "%Y%m%d",
	} {
		if err := os.WriteFile("t.csv", []byte("at\n"+value+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		made := "SET at = strptime(at::STRING, '" + form + "') EVENT TIME at"
		for _, options := range []string{"", " (columns = (at STRING))"} {
			from := "FROM './t.csv'" + options + " "
			if got, err := enginetest.Run(t, engine.Config{}, nil, "test", from+"EVENT TIME at"); err == nil ||
				!strings.Contains(err.Error(), made) {
				t.Errorf("%s%s: %q, and the error has no hint: %v", value, options, got, err)
			}
			if got, err := enginetest.Run(t, engine.Config{}, nil, "test", from+made); err != nil ||
				!strings.HasPrefix(got, "at\n2026-01-01T") {
				t.Errorf("%s%s: the hint gives %q: %v", value, options, got, err)
			}
		}
		if got, err := enginetest.Run(t, engine.Config{}, nil, "test",
			"FROM './t.csv' (columns = (at TIMESTAMP))"); err == nil {
			t.Errorf("%s is read as %q", value, got)
		}
	}
}

// LATE INTO writes an invalid timestamp exactly as it was read.
func TestLateIntoKeepsText(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ name, text, want string }{
		{"t.csv", "at,v\n2026-01-01 10:00:00,1\nbad,2\n,3\n", "at,v\nbad,2\n,3\n"},
		{"t.jsonl", `{"at":1767261603}` + "\n" + `{"at":20260101100000}` + "\n", "at\n20260101100000\n"},
	} {
		if err := os.WriteFile(c.name, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg := engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{int64(len(c.text))} })
		late := "late-" + c.name + ".csv"
		if _, err := enginetest.Run(t, cfg, nil, "test", "FROM './"+c.name+"' FOLLOW EVENT TIME at LATE INTO './"+late+
			"' AGGREGATE count(*) AS n BY tumble(at, 1m)"); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(late); err != nil || string(got) != c.want {
			t.Errorf("%s: late rows are %q, not %q: %v", c.name, got, c.want, err)
		}
	}
}

// Every row that a job reads is counted as used, filtered out, late, untimed or skipped, wherever
// EVENT TIME appears.
func TestRowsAddUp(t *testing.T) {
	t.Chdir(t.TempDir())
	text := "at,k\n2026-01-01 10:00:01,a\n,b\n,c\n2026-01-01 10:02:00,a\n2026-01-01 10:00:02,a\n2026-01-01 10:02:01,b\n2062-01-01 00:00:00,a\n2026-01-01 10:03:01,a\n"
	if err := os.WriteFile("c.csv", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cut := int64(strings.Index(text, "2026-01-01 10:00:02"))
	const window = " AGGREGATE count(*) AS n BY tumble(at, 1m) INTO 'o.csv'"
	for _, c := range []struct {
		query string
		want  engine.StreamCounts
	}{
		{"FOLLOW EVENT TIME at LATE INTO 'late.csv'" + window,
			engine.StreamCounts{Read: 8, Used: 5, Late: 1, Untimed: 2, Ahead: 1}},
		{"FOLLOW EVENT TIME at TEE INTO 'tee.csv' FILTER k <> 'b'" + window,
			engine.StreamCounts{Read: 8, Used: 4, Late: 1, Untimed: 2, Ahead: 1}},
		{"FOLLOW FILTER k <> 'b' EVENT TIME at" + window,
			engine.StreamCounts{Read: 8, Used: 4, Late: 1, Untimed: 1, Ahead: 1}},
		// The counts are the same as if EVENT TIME came directly after FOLLOW.
		{"FOLLOW FILTER k <> 'b'" + window, engine.StreamCounts{Read: 8, Used: 4, Late: 1, Untimed: 2, Ahead: 1}},
		{"FOLLOW EXTEND [1, 2] AS list UNNEST list AS i FILTER i = 1 EVENT TIME at" + window,
			engine.StreamCounts{Read: 8, Used: 5, Late: 1, Untimed: 2, Ahead: 1}},
		{"FOLLOW EVENT TIME at EVENT TIME at" + window,
			engine.StreamCounts{Read: 8, Used: 5, Late: 1, Untimed: 2, Ahead: 1}},
		{"FOLLOW EVENT TIME at FILTER k <> 'b' EVENT TIME at" + window,
			engine.StreamCounts{Read: 8, Used: 4, Late: 1, Untimed: 1, Ahead: 1}},
		{"FOLLOW EVENT TIME at EXTEND [1, 2] AS list UNNEST list AS i FILTER i = 1 EVENT TIME at" + window,
			engine.StreamCounts{Read: 8, Used: 5, Late: 1, Untimed: 2, Ahead: 1}},
		{"FOLLOW EVENT TIME at AHEAD 36500d" + window, engine.StreamCounts{Read: 8, Used: 5, Late: 1, Untimed: 2}},
		{"FOLLOW EVENT TIME at AGGREGATE count(*) AS n BY k INTO 'o.csv'",
			engine.StreamCounts{Read: 8, Used: 8, Ahead: 1}},
		{"FOLLOW EVENT TIME at INTO 'o.csv'", engine.StreamCounts{Read: 8, Used: 8, Ahead: 1}},
	} {
		var last engine.JobStatus
		e := engine.New(engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}},
			func(string) []int64 { return []int64{cut, int64(len(text))} }))
		err := e.RunJob(t.Context(), engine.Job{
			Text: "FROM './c.csv' " + c.query, Folder: "system/jobs/1/", Report: func(s engine.JobStatus) { last = s },
		})
		if err = errors.Join(err, e.Close()); err != nil {
			t.Fatal(err)
		}
		got := last.StreamCounts
		got.Epochs, got.Furthest = 0, 0
		if got != c.want || last.Filtered < 0 || last.Filtered != c.want.Read-c.want.Used-c.want.Late-c.want.Untimed {
			t.Errorf("%s: %+v, %d filtered, not %+v", c.query, got, last.Filtered, c.want)
		}
	}
}

// A stream emits a single notice about late or untimed rows, and no other warnings.
func TestUnusedRowsAreTold(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		rows string
		want []string
	}{
		{"2026-01-01 10:00:00\n2026-01-01 10:02:00\n", []string{"read 2 rows"}},
		{"2026-01-01 10:00:00\n\n2026-01-01 10:02:00\n", []string{
			"1 row had no event time and could not be assigned to a window; use LATE INTO to keep such rows", "read 3 rows, 1 without an event time",
		}},
	} {
		text := "at,n\n" + strings.ReplaceAll(c.rows, "\n", ",1\n")
		if err := os.WriteFile("t.csv", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg := engine.WithCuts(engine.Config{Parallelism: 1}, func(string) []int64 {
			return []int64{int64(len(text)) / 2, int64(len(text))}
		})
		e, h := engine.New(cfg), &recorder{}
		err := e.NewSession(nil).Run(t.Context(), "test",
			"SET checkpoint_interval = 0s; FROM './t.csv' (columns = (at TIMESTAMP)) FOLLOW EVENT TIME at WATERMARK 5s AGGREGATE count(*) AS c BY tumble(at, 1m)", h)
		if err := errors.Join(err, e.Close()); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(h.notices, c.want) {
			t.Errorf("%q: told %q, want %q", c.rows, h.notices, c.want)
		}
	}
}
