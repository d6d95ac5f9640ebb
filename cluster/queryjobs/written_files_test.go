package queryjobs

import (
	"testing"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// advancingLog is a Log that advances to its next state on every call to Watch.
type advancingLog struct {
	staticLog
	later []*state.State
}

func (l *advancingLog) Watch() (*state.State, <-chan struct{}) {
	s := l.s
	if len(l.later) == 0 {
		return s, nil
	}
	l.s, l.later = l.later[0], l.later[1:]
	changed := make(chan struct{})
	close(changed)
	return s, changed
}

// TestBlocksOfAttempts checks that only the blocks of the attempt that completed the job are kept.
func TestBlocksOfAttempts(t *testing.T) {
	states := []*state.State{state.New()}
	do := func(e state.Entry) uint64 {
		s, res := state.Apply(states[len(states)-1], states[len(states)-1].Index()+1, e)
		if res.Err != nil {
			t.Fatal(res.Err)
		}
		states = append(states, s)
		return s.Index()
	}
	slots := []state.Holder{{Node: state.ID{1}, Incarnation: 1}}
	job := do(state.Entry{Kind: state.JobSubmit, Key: state.ID{9}, Width: 1, Servers: slots})
	failed := do(state.Entry{Kind: state.JobAttempt, Job: job, Servers: slots})
	do(state.Entry{Kind: state.JobFail, Job: job, Attempt: failed})
	done := do(state.Entry{Kind: state.JobAttempt, Job: job, Servers: slots})
	do(state.Entry{Kind: state.JobEnd, Job: job, Attempt: done, Outcome: state.Done})
	over := do(state.Entry{Kind: state.JobSubmit, Key: state.ID{8}, Width: 1, Servers: slots})
	last := do(state.Entry{Kind: state.JobAttempt, Job: over, Servers: slots})
	do(state.Entry{Kind: state.JobEnd, Job: over, Attempt: last, Outcome: state.Failed})
	jobOf := map[uint64]uint64{failed: job, done: job, last: over}
	for attempt, want := range map[uint64]bool{failed: false, done: true, last: false} {
		for from := range states {
			if states[from].Index() < attempt {
				continue // the part cannot have started yet
			}
			log := &advancingLog{staticLog{states[from]}, states[from+1:]}
			p := &part{worker: NewWorker(Config{Log: log}), job: jobOf[attempt], attempt: attempt}
			if got := p.isCommitted(); got != want {
				t.Errorf("attempt %d, whose part ends at entry %d: %v, not %v",
					attempt, states[from].Index(), got, want)
			}
		}
	}
}

// TestBlockOfUnknownHolder checks that a part's file is rejected if one of its blocks has a holder
// with an invalid ID.
func TestBlockOfUnknownHolder(t *testing.T) {
	entry, err := namespace.Encode(namespace.Entry{Kind: namespace.Replace, Name: "out.csv"})
	if err != nil {
		t.Fatal(err)
	}
	staged := files.EncodeStaged(namespace.Block{ID: namespace.BlockID{1}, Length: 1}, []state.Holder{nodeOf(1)})
	staged.Holders[0].Node = []byte{1}
	if list, _, err := adoptBlocks(nil, []*api.WrittenFile{
		{Entry: entry, Blocks: []*api.StagedBlock{{Staged: staged}}},
	}); err == nil {
		t.Error(list)
	}
}
