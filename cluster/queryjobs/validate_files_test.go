package queryjobs

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestSharedReads checks that callers share reads, but that a caller never shares a read that
// started before its request.
func TestSharedReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var work sync.WaitGroup
		reads := 0
		var began sync.Map // maps each state to the time at which it was read
		s := sharedReads{start: work.Go, read: func() (*state.State, error) {
			reads++
			one := &state.State{}
			began.Store(one, time.Now())
			time.Sleep(10 * time.Millisecond)
			return one, nil
		}}
		for i := range 50 {
			work.Go(func() {
				time.Sleep(time.Duration(i) * time.Millisecond)
				called := time.Now()
				got, err := s.join(t.Context())
				at, _ := began.Load(got)
				if err != nil || at.(time.Time).Before(called) || time.Since(called) > 20*time.Millisecond {
					t.Errorf("read %v after the call, which took %v, %v",
						at.(time.Time).Sub(called), time.Since(called), err)
				}
			})
		}
		work.Wait()
		if reads > 6 {
			t.Errorf("%d reads", reads)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := s.join(ctx); err == nil {
			t.Error("a caller that has left gets an answer")
		}
		work.Wait()
		if s.reading || s.next != nil {
			t.Error("a read is left")
		}
	})
}

// TestValidationWithoutLeader checks that files are treated as changed if the latest state cannot
// be read.
func TestValidationWithoutLeader(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.gateway.gatewayCfg.ReadState = func(context.Context) (*state.State, error) { return nil, errNoAnswer }
	if r.validateFiles([]*api.File{{Name: "t.csv"}}) {
		t.Error("they are valid")
	}
}

// TestValidationOfFiles checks that a file is valid only if its ID, generation and size all match.
// A file that is deleted and recreated gets a new ID.
func TestValidationOfFiles(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.gateway.gatewayCfg.ReadState = func(context.Context) (*state.State, error) { return r.record.State(), nil }
	r.record.must(t, state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.Create, Name: "t.csv"}})
	now, _ := r.record.State().Files().Get("t.csv")
	for name, f := range map[string]*api.File{
		"the same":           {Name: "t.csv", Id: now.ID, Generation: now.Generation},
		"another name":       {Name: "u.csv", Id: now.ID, Generation: now.Generation},
		"another id":         {Name: "t.csv", Id: now.ID + 1, Generation: now.Generation},
		"another generation": {Name: "t.csv", Id: now.ID, Generation: now.Generation + 1},
		"another size":       {Name: "t.csv", Id: now.ID, Generation: now.Generation, Bytes: 1},
	} {
		if got := r.validateFiles([]*api.File{f}); got != (name == "the same") {
			t.Errorf("%s is valid: %t", name, got)
		}
	}
}
