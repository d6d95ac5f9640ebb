package queryclient

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestEarlierServer checks that if a server does not validate files, its result is discarded and
// the query is replanned.
func TestEarlierServer(t *testing.T) {
	a := &answerReader{q: &query{rt: &task.Runtime{Validate: []dag.InputFile{{Name: "a.csv"}}}}}
	begun := &api.RunResponse{What: &api.RunResponse_Begun{Begun: &api.JobBegun{Job: 1, Attempt: 1}}}
	if over, err := a.handleMessage(t.Context(), begun); over || !errors.Is(err, dag.ErrChanged) {
		t.Errorf("over: %t, %v", over, err)
	}
}

// TestResubmitted checks that a query whose job had no effect is resubmitted at most five times. If
// the failure is caused by an older server shutting down, the query must instead be resubmitted
// until shutdownTimeout expires.
func TestResubmitted(t *testing.T) {
	const stopping = "signs.csv: the file store is closed"
	for name, tc := range map[string]struct {
		status, reason string
		rows           int64
		tries          int    // expected number of attempts, one second apart
		want           string // expected final error
	}{
		"its servers crash": {status: queryjobs.StatusCannotRetry, reason: "n2 is gone", tries: 6,
			want: "n2 is gone"},
		"a server stops":                 {status: "failed", reason: stopping, tries: 31, want: stopping},
		"a server stops after some rows": {status: "failed", reason: stopping, rows: 1, tries: 1, want: stopping},
		"the query is wrong": {status: "failed", reason: "a.csv:7: division by zero", tries: 1,
			want: "a.csv:7: division by zero"},
		"an operator has cancelled it": {status: "cancelled", reason: "by ann", tries: 1,
			want: "the job was cancelled: by ann"},
		"its servers crash after one row": {
			status: queryjobs.StatusCannotRetry, reason: "n2 is gone", rows: 1, tries: 1, want: "n2 is gone",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := &query{graph: &dag.Graph{}, rt: &task.Runtime{}, rows: tc.rows}
				keys := map[[16]byte]bool{}
				for !q.settled {
					keys[q.key] = true
					if err := q.handleEnd(&api.JobOver{Status: tc.status, Reason: tc.reason}); !q.settled &&
						status.Code(err) != codes.Aborted {
						t.Fatal("no other server is asked:", err)
					}
					time.Sleep(time.Second)
				}
				if q.err == nil || q.err.Error() != tc.want || len(keys) != tc.tries {
					t.Errorf("%v after %d jobs", q.err, len(keys))
				}
			})
		})
	}
}
