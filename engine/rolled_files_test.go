package engine_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/test/disks"
)

// A stream writes a file whenever the roll time or size is reached. It writes the remaining rows
// when it ends, is stopped or reaches its LIMIT. A stopped job and a failed stream keep the
// remaining rows for the next run.
func TestRolledFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	good, bad := "n\n1\n2\n3\n", "n\n1\n2\nx\n"
	const source = "SET checkpoint_interval = 0s; FROM './n.csv' (columns = (n INT)) FOLLOW "
	for _, tc := range []struct {
		name, text, input string
		job               bool // run as a job that is stopped after two epochs
		want              []string
		waiting           int  // expected number of files in the outbox
		state             bool // resumable state is expected
		fails             bool
	}{
		{
			name: "each size", text: source + "INTO 'out/' (format = 'csv', roll = '1B')", input: good,
			want: []string{"n\n1\n", "n\n2\n", "n\n3\n"}, state: true,
		},
		{
			name: "each time", text: source + "INTO 'out/' (format = 'csv', roll = '0s')", input: good,
			want: []string{"n\n1\n", "n\n2\n", "n\n3\n"}, state: true,
		},
		{
			name: "a large size", text: source + "INTO 'out/' (format = 'csv', roll = '1GB')", input: good,
			want: []string{good}, state: true,
		},
		{
			name: "a long time", text: source + "INTO 'out/' (format = 'csv', roll = '1h')", input: good,
			want: []string{good}, state: true,
		},
		{name: "enough rows", text: source + "LIMIT 2 INTO 'out/' (format = 'csv', roll = '1h')", input: good,
			want: []string{"n\n1\n2\n"}},
		{
			name: "a wrong value", text: source + "INTO 'out/' (format = 'csv', roll = '1h')", input: bad, waiting: 2,
			state: true, fails: true,
		},
		{
			name: "a job", text: strings.TrimPrefix(source, "SET checkpoint_interval = 0s; ") +
				"INTO 'out/' (format = 'csv', roll = '1h')", input: good, job: true, waiting: 2,
			state: true, fails: true,
		},
		{name: "windows without rows", text: source + "FILTER n > 5 INTO 'out/' (format = 'csv', roll = '0s')",
			input: good, state: true},
	} {
		check(t, os.WriteFile("n.csv", []byte(tc.input), 0o600))
		disk := disks.New()
		e := engine.New(engine.WithCuts(Store(disk), func(string) []int64 { return []int64{4, 6, 8} }))
		var err error
		last := engine.JobStatus{}
		if tc.job {
			ctx, cancel := context.WithCancel(t.Context())
			err = e.RunJob(ctx, engine.Job{
				Text: tc.text, Folder: "system/jobs/1/", Settings: map[string]string{"checkpoint_interval": "0s"},
				Report: func(s engine.JobStatus) {
					if last = s; s.Epochs == 2 {
						cancel()
					}
				},
			})
			cancel()
		} else {
			err = e.NewSession(nil).Run(t.Context(), "test", tc.text, &recorder{})
		}
		if (err != nil) != tc.fails {
			t.Errorf("%s: %v", tc.name, err)
		}
		check(t, e.Close())
		got, waiting, state, bytes := []string(nil), 0, false, int64(0)
		for name, text := range contents(t, disk.Restart(true, 0)) {
			switch {
			case strings.HasPrefix(name, "out/"):
				got = append(got, text)
			case strings.Contains(name, "/outbox/"):
				waiting++
			default:
				state = true
			}
			bytes += int64(len(text))
		}
		if slices.Sort(got); !slices.Equal(got, tc.want) || waiting != tc.waiting || state != tc.state {
			t.Errorf("%s: the files are %q, not %q, %d wait, and it can go on: %v",
				tc.name, got, tc.want, waiting, state)
		}
		if tc.job && (last.State != bytes || last.State == 0) {
			t.Errorf("%s: the state is said to have %d bytes, not %d", tc.name, last.State, bytes)
		}
	}
}
