package engine_test

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/stores"
)

// joinedRows merges the files of each directory, because the names and contents of individual files
// are nondeterministic. It omits stream state.
func joinedRows(files map[string]string) map[string]string {
	all := map[string]string{}
	for name, text := range files {
		if strings.HasPrefix(name, "system/") {
			continue
		}
		folder, _, nested := strings.Cut(name, "/")
		if header, rows, _ := strings.Cut(text, "\n"); nested && all[folder] != "" {
			text = rows
		} else if nested {
			text = header + "\n" + rows
		}
		all[folder] += text
	}
	for name := range all {
		all[name] = sorted(all[name])
	}
	return all
}

// TestStreamSurvivesFailedStore fails each file store call in turn while a stream or job resumes.
// After the failure and a restart, the store must contain each row exactly once.
func TestStreamSurvivesFailedStore(t *testing.T) {
	t.Chdir(t.TempDir())
	size := events(t, rand.New(rand.NewPCG(19, 20)), 12)
	text, err := os.ReadFile("ev.csv")
	check(t, err)
	third := int64(strings.LastIndexByte(string(text[:size/3]), '\n') + 1)
	broken, drain := errors.New("the store is broken"), make(chan struct{})
	close(drain)
	const windows = "FOLLOW EVENT TIME ts WATERMARK 5s LATE INTO 'late.csv' AGGREGATE count(*) AS c, sum(n) AS s BY tumble(ts, 10s), k "
	for _, tc := range []struct {
		text  string
		job   bool
		other string // a different stream to use for the first run
	}{
		{text: "FROM './ev.csv' FOLLOW TEE INTO 'tee.csv' FILTER n > 3 INTO 'out.csv'"},
		{text: "FROM './ev.csv' " + windows + "INTO 'out/' (format = 'csv', roll = '200B')"},
		{text: "FROM './ev.csv' FOLLOW AGGREGATE count(*) AS c BY k INTO 'out.csv'"},
		{text: "FROM './ev.csv' FOLLOW FILTER n > 3 INTO 'out.csv'", other: "FROM './ev.csv' FOLLOW INTO 'other.csv'"},
		{text: "FROM 'logs/*.csv' " + windows + "INTO 'out.csv'", job: true},
		{text: "FROM 'ev.csv' (on_error = 'skip') FOLLOW AGGREGATE count(*) AS c BY k INTO 'out.csv'", job: true},
	} {
		t.Run(tc.text, func(t *testing.T) {
			// This helper runs the stream over part of the input, with one failing store call.
			follow := func(text string, disk *disks.Disk, cuts []int64, at int) (calls storeCalls, err error) {
				cfg := Store(disk)
				own, err := sdfs.Open(t.Context(), cfg.Store)
				check(t, err)
				store, gate := stores.NewGated(own,
					sdfs.BlockSizes{Block: cfg.Store.BlockBytes, Small: cfg.Store.SmallBytes})
				gate.SetGate(func(n int, call string) error {
					if calls.add(call); n == at {
						return broken
					}
					return nil
				})
				cfg.Store, cfg.Files, cfg.Parallelism = sdfs.Config{}, store, 1
				if tc.job {
					e := engine.New(cfg)
					err = errors.Join(e.RunJob(t.Context(), engine.Job{
						Text: text, Folder: "system/jobs/1/", Drain: drain, Report: func(engine.JobStatus) {},
					}), e.Close())
				} else {
					err = run(engine.WithCuts(cfg, func(string) []int64 { return cuts }),
						"SET checkpoint_interval = 0s; "+text)
				}
				gate.SetGate(nil)
				check(t, errors.Join(store.Close(), own.Close()))
				return calls, err
			}
			add := func(disk *disks.Disk, name string, rows []byte, rename string) {
				own, err := sdfs.Open(t.Context(), Store(disk).Store)
				check(t, err)
				check(t, own.Append(t.Context(), name, rows))
				if rename != "" {
					check(t, own.Rename(t.Context(), name, rename))
				}
				check(t, own.Close())
			}
			begun := disks.New()
			add(begun, "logs/a.csv", text[:third], "")
			add(begun, "ev.csv", text[:third], "")
			_, err := follow(cmp.Or(tc.other, tc.text), begun, []int64{third}, 0)
			check(t, err)
			begun = begun.Restart(true, 0)
			add(begun, "logs/a.csv", text[third:], "logs/b.csv")
			add(begun, "ev.csv", text[third:], "")
			add(begun, "logs/c.csv", text[:third], "")
			whole := begun.Restart(true, 0)
			calls, err := follow(tc.text, whole, []int64{2 * size / 3, size}, 0)
			check(t, err)
			want, ended, sparedFiles := fmt.Sprint(joinedRows(contents(t, whole.Restart(true, 0)))), 0, 0
			for at, what := range calls.worthFailing {
				disk := begun.Restart(true, 0)
				_, err := follow(tc.text, disk, []int64{2 * size / 3, size}, at)
				// A read error may go unreported, because errors are ignored while a file is being
				// checked for new columns.
				if err == nil && !strings.HasPrefix(what, "Read") {
					if sparedFiles++; tc.other == "" || !strings.HasPrefix(what, "Open") || sparedFiles > 1 {
						t.Errorf("%s: there is no error", what)
					}
				}
				if err != nil {
					if ended++; !strings.Contains(err.Error(), broken.Error()) {
						t.Errorf("%s: %v", what, err)
					}
					disk = disk.Restart(true, 0)
					if _, err := follow(tc.text, disk, []int64{2 * size / 3, size}, 0); err != nil {
						t.Errorf("%s: started again, %v", what, err)
					}
				}
				if got := fmt.Sprint(joinedRows(contents(t, disk.Restart(true, 0)))); got != want {
					t.Errorf("%s, %v: there is\n%s--- not\n%s", what, err, got, want)
				}
			}
			if ended == 0 {
				t.Errorf("none of %d failed calls matters", len(calls))
			}
		})
	}
}
