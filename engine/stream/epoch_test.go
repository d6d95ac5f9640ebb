package stream

import (
	"errors"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/incremental"
)

// screen is a sink that counts rows.
type screen struct {
	connect.Sink
	rows int
}

func (s *screen) Write(_ []arrow.Array, rows int) error {
	s.rows += rows
	return nil
}

// An epoch is retried for a limited time while an input file is changing. It is not retried after
// it has emitted rows, which would duplicate them.
func TestRepeatedEpochs(t *testing.T) {
	const most = maxRetryTime
	now := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	change, other := follow.ErrTruncated, errors.New("division by zero")
	for name, tc := range map[string]struct {
		err           error
		bytes         int64
		first, stored bool
		after         time.Duration // time since the first failure
		want          bool
	}{
		"a file has changed":   {err: change, bytes: maxHeldEpochBytes, want: true},
		"just within the time": {err: change, after: most - 1, want: true},
		"too long":             {err: change, after: most},
		"rows were shown":      {err: change, bytes: maxHeldEpochBytes + 1},
		"another error":        {err: other},
		"nothing was planned": {err: &epochPlanError{error: other},
			bytes: maxHeldEpochBytes + 1, want: true},
		"nothing was planned for the first":        {err: &epochPlanError{error: other}, first: true, want: true},
		"a file changed during the first epoch":    {err: change, first: true},
		"the position is stored with what it gave": {err: change, stored: true},
		"no error": {},
	} {
		shown := &screen{}
		st := &continuousQuery{
			out: streamOutput{sink: shown}, epoch: incremental.Epoch{First: tc.first},
			state: memoryState{runs: &state.TempFiles{}},
		}
		st.cfg.isStored = tc.stored
		sink, err := st.out.newEpochSink(nil, memory.DefaultAllocator, tc.bytes)
		if err != nil {
			t.Fatal(err)
		}
		if err := sink.Write(nil, 5); err != nil {
			t.Fatal(err)
		}
		if shown.rows > 0 != (tc.bytes > maxHeldEpochBytes) {
			t.Errorf("%s: %d rows are shown before the end of the epoch", name, shown.rows)
		}
		if tc.after > 0 {
			st.recordFailure(tc.err, now)
		}
		if got := st.recordFailure(tc.err, now.Add(tc.after)); got != tc.want {
			t.Errorf("%s: %v, not %v", name, got, tc.want)
		}
		if st.recordFailure(nil, now) || !st.failingSince.IsZero() {
			t.Errorf("%s: the trouble is over", name)
		}
	}
}

func TestBytesOfEpoch(t *testing.T) {
	st := &continuousQuery{
		stream: &analyze.Stream{Paths: []string{"a*", "b"}}, sources: &Sources{follows: map[string]*followedPath{
			"a*": {splits: []connect.TableSplit{{Bytes: 1}, {Bytes: 20}}},
			"b":  {splits: []connect.TableSplit{{Bytes: 300}}},
		}},
	}
	if got := st.bytesToRead(); got != 321 {
		t.Errorf("%d bytes", got)
	}
}
