package engine_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// writtenTables simulates cluster jobs that rewrite some files in every epoch.
type writtenTables struct {
	engine.Jobs
	tables map[string]string
	err    error
}

func (j writtenTables) Tables(context.Context) (map[string]string, error) { return j.tables, j.err }

// FOLLOW is rejected for a file that a job rewrites. It is also rejected if the cluster cannot list
// such files.
func TestFollowedTable(t *testing.T) {
	t.Chdir(t.TempDir())
	sums := map[string]string{"sums.csv": "totals"}
	for _, tt := range []struct {
		jobs writtenTables
		path string
		want string // expected error, or "" for success
	}{
		{writtenTables{tables: sums}, "sums.csv", "sums.csv: job totals rewrites 'sums.csv' on every change"},
		{writtenTables{tables: sums}, "s*.csv", "s*.csv: job totals rewrites 'sums.csv' on every change"},
		{writtenTables{tables: sums}, "rows.csv", ""},
		{writtenTables{tables: map[string]string{"s[1].csv": "totals"}}, "s[1].csv",
			"job totals rewrites 's[1].csv' on every change"},
		{writtenTables{err: errors.New("no server answers")}, "./rows.csv", ""},
		{writtenTables{err: errors.New("no server answers")}, "rows.csv", "no server answers"},
	} {
		e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}, Jobs: tt.jobs})
		s := e.NewSession(nil)
		if err := s.Run(t.Context(), "test",
			"FROM range(3) TEE INTO 'sums.csv' TEE INTO 's1.csv' TEE INTO './rows.csv' INTO 'rows.csv'", &recorder{}); err != nil {
			t.Fatal(err)
		}
		err := s.Run(t.Context(), "test", "FROM '"+tt.path+"' FOLLOW LIMIT 3", &recorder{})
		if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%s: %v, not %q", tt.path, err, tt.want)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
