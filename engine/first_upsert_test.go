package engine_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// afterFirstStatement is a handler that calls a function between two statements of a script.
type afterFirstStatement struct {
	recorder
	run func()
}

func (h *afterFirstStatement) Done(sum engine.Summary) {
	if h.recorder.Done(sum); len(h.sums) == 1 {
		h.run()
	}
}

// A script is planned before it runs, so its target file can be missing during planning and appear
// only afterward.
func TestUpsertOfFileCreatedAfterPlanning(t *testing.T) {
	_, _, e, _ := outside(t)
	for _, file := range []string{
		"'./t.csv'", "'t.csv'", "'s3://b/t.csv'", "'./p{part}.csv'", "'p{part}.csv'", "'s3://b/p{part}.csv'",
	} {
		upsert := func(id string) string { return "TRANSFORM " + id + " AS id, 1 AS part INTO " + file + " (key = id)" }
		h := &afterFirstStatement{run: func() { wantResult(t, e, upsert("1"), "") }}
		check(t, e.NewSession(nil).Run(t.Context(), "test", "SELECT 1; "+upsert("2"), h))
		wantResult(t, e, "FROM "+strings.Replace(file, "{part}", "1", 1)+" SELECT id SORT id", "id\n1\n2\n")
	}
}
