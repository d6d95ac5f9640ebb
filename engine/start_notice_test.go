package engine_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// A query that starts from scratch and appends to a non-empty file emits exactly one notice.
func TestStartNotices(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	if err := os.WriteFile("n.csv", []byte("n\n1\n2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ text, want string }{
		{"INTO './out.csv'", ""},
		{"INTO './out.csv'", "the query starts from the beginning and appends to ./out.csv, which already has 6B; add (mode = 'replace') after the file name to overwrite it"},
		{"INTO './out.csv' (mode = 'append')", ""},
		{"INTO './out.csv' (mode = 'replace')", ""},
		{"AGGREGATE count(*) INTO './out.csv'", ""},
		{"AGGREGATE count(*) AS c BY n INTO './keyed.csv' (key = n)", ""},
		{"AGGREGATE count(*) AS c BY n INTO './keyed.csv' (key = n)",
			"the query starts from the beginning, and does not delete the rows that ./keyed.csv already has; " +
				"remove the file first if it should contain only the query's result"},
		{"INTO '~/out.csv'", ""},
		{"INTO '~/out.csv'", "the query starts from the beginning and appends to ~/out.csv, which already has 6B; add (mode = 'replace') after the file name to overwrite it"},
		{"FILTER n > 5 INTO './none.csv'", ""},
		{"FILTER n > 5 INTO './none.csv'", ""},
		{"FILTER n > 5 INTO './none.tsv'", ""},
		{"FILTER n > 5 INTO './none.tsv'", ""},
		{"TEE INTO 'tee.csv' INTO 'out.csv'", ""},
		{"TEE INTO 'tee.csv' INTO 'out.csv'", ""}, // resumes from the checkpoint
		{"FILTER n > 1 TEE INTO 'tee.csv' INTO 'out.csv'",
			"the query starts from the beginning and appends to tee.csv, which already has 6B, and to out.csv, which already has 6B; add (mode = 'replace') after the file name to overwrite it"},
	} {
		h := &recorder{}
		e := engine.New(engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: "store"}},
			func(string) []int64 { return []int64{6} }))
		if err := e.NewSession(nil).Run(t.Context(), "test", "FROM './n.csv' FOLLOW "+step.text, h); err != nil {
			t.Fatal(err)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		notices := slices.DeleteFunc(h.notices, func(n string) bool {
			return !strings.Contains(n, "from the beginning")
		})
		if got := strings.Join(notices, "|"); got != step.want {
			t.Errorf("%s: %q, not %q", step.text, got, step.want)
		}
	}
}

// newJobs is a fake cluster without jobs. Its Create method returns the error in its err field.
type newJobs struct {
	engine.Jobs
	err error
}

func (j newJobs) Create(context.Context, string, string, map[string]string, map[string]string) error {
	return j.err
}

// The append notice is emitted only if the job is actually created.
func TestRejectedJobHasNoNotice(t *testing.T) {
	refused := errors.New("another job writes out.csv")
	for _, err := range []error{nil, refused} {
		h := &recorder{}
		e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}, Jobs: newJobs{err: err}})
		s := e.NewSession(nil)
		for _, text := range []string{"FROM range(3) INTO 'in.csv'", "FROM range(3) INTO 'out.csv'"} {
			if err := s.Run(t.Context(), "test", text, &recorder{}); err != nil {
				t.Fatal(err)
			}
		}
		if got := s.Run(t.Context(), "test", "CREATE JOB j AS FROM 'in.csv' FOLLOW INTO 'out.csv'",
			h); !errors.Is(got, err) {
			t.Errorf("%v, not %v", got, err)
		}
		if want := strings.Contains(strings.Join(h.notices, "|"),
			"job j starts from the beginning and appends to out.csv"); want != (err == nil) {
			t.Errorf("with the error %v the notices are %q", err, h.notices)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
