package coordinator

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestAdmissible checks that an entry keeps its client's timestamp unless the timestamp is too far
// ahead, and that an entry without a client ID gets the current time. The same rules apply to each
// part of a batch.
func TestAdmissible(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UnixMicro()
		of := func(client uint64, at int64) state.Entry {
			return state.Entry{
				Kind: state.Files, Files: namespace.Entry{Kind: namespace.Create, Name: "a", Client: client, Time: at},
			}
		}
		batch := func(parts ...state.Entry) state.Entry { return state.Entry{Kind: state.Batch, Batch: parts} }
		c := &Coordinator{machine: newMachine(nil, nil, nil)}
		for _, tc := range []struct {
			name  string
			entry state.Entry
			skew  int64
			want  []int64 // expected time of each part; nil if rejected
		}{
			{"behind", of(1, now-1e9), 0, []int64{now - 1e9}},
			{"as far ahead as may be", of(1, now+ClockSlack), 0, []int64{now + ClockSlack}},
			{"further", of(1, now+ClockSlack+1), 0, nil},
			{"the leader's clock is behind", of(1, now+ClockSlack+1), 1, []int64{now + ClockSlack + 1}},
			{"not to be repeated", of(0, 5), 0, []int64{now}},
			{"a batch", batch(of(1, now+ClockSlack), of(0, 5)), 0, []int64{now + ClockSlack, now}},
			{"the second of a batch is ahead", batch(of(1, now), of(2, now+ClockSlack+1)), 0, nil},
		} {
			c.clock.set(time.Now(), time.Duration(tc.skew)*time.Microsecond)
			err := c.checkAdmissible(&tc.entry)
			if (tc.want == nil) != errors.Is(err, ErrClock) {
				t.Errorf("%s: %v", tc.name, err)
			}
			for i, at := range tc.want {
				part := tc.entry
				if part.Kind == state.Batch {
					part = part.Batch[i]
				}
				if part.Files.Time != at {
					t.Errorf("%s: part %d has time %d, now is %d", tc.name, i, part.Files.Time, now)
				}
			}
		}
		c.machine.state, _ = state.Apply(state.New(), 1, of(0, now+1e9)) // log time never decreases
		for at, ok := range map[int64]bool{now + 1e9 + ClockSlack: true, now + 1e9 + ClockSlack + 1: false} {
			if e := of(1, at); (c.checkAdmissible(&e) == nil) != ok {
				t.Errorf("%d ahead of log time: it is %v that it is admitted", at-now-1e9, !ok)
			}
		}
	})
}

// TestFullDisk checks that a full disk rejects entries that need space and accepts entries that
// free it.
func TestFullDisk(t *testing.T) {
	c := &Coordinator{machine: newMachine(nil, nil, nil)}
	c.diskFull.Store(true)
	list := func(kinds ...namespace.Kind) (list []namespace.Entry) {
		for _, k := range kinds {
			list = append(list, namespace.Entry{Kind: k})
		}
		return list
	}
	for _, tc := range []struct {
		entry state.Entry
		want  error
	}{
		{state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.Create}}, ErrNoSpace},
		{state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.Remove}}, nil},
		{state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.LeaseOpen}}, ErrNoSpace},
		{state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.LeaseClose}}, nil},
		{state.Entry{
			Kind: state.Files, Files: namespace.Entry{
				Kind: namespace.Commit, List: list(namespace.Remove, namespace.Remove),
			},
		}, nil},
		{state.Entry{
			Kind: state.Files, Files: namespace.Entry{
				Kind: namespace.Commit, List: list(namespace.Remove, namespace.Create),
			},
		}, ErrNoSpace},
		{state.Entry{Kind: state.JobSubmit}, ErrNoSpace},
		{state.Entry{Kind: state.JobEnd}, nil},
	} {
		if err := c.checkAdmissible(&tc.entry); !errors.Is(err, tc.want) {
			t.Errorf("%v: %v, want %v", tc.entry, err, tc.want)
		}
	}
}
