package engine

import (
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// A saved state can be restored in another session. It is not affected by an invalid value or by
// later changes to the original session.
func TestSessionState(t *testing.T) {
	e := New(Config{Store: sdfs.Config{FS: disks.New()}})
	defer e.Close()
	s := e.NewSession(nil)
	if err := s.Run(t.Context(), "test", "SET row_limit = 7; LET a = (FROM range(2))", droppingHandler{}); err != nil {
		t.Fatal(err)
	}
	state := s.State()
	if err := s.Run(t.Context(), "test", "SET row_limit = 8; LET b = (FROM range(2))", droppingHandler{}); err != nil {
		t.Fatal(err)
	}
	other := e.NewSession(nil)
	other.SetState(state)
	if names := strings.Join(other.Lets(), " "); names != "a" || other.rowLimit() != 7 {
		t.Errorf("the names are %q, and the limit is %d", names, other.rowLimit())
	}
	same, err := state.WithSetting("row_limit", "many")
	if err == nil || same.Setting("row_limit") != "7" {
		t.Errorf("a wrong value: %v, and now it is %q", err, same.Setting("row_limit"))
	}
	changed, err := state.WithSetting("row_limit", "9")
	if err != nil || changed.Setting("row_limit") != "9" || state.Setting("row_limit") != "7" {
		t.Errorf("%v, %q, %q", err, changed.Setting("row_limit"), state.Setting("row_limit"))
	}
	if back, err := changed.WithSetting("row_limit", ""); err != nil || back.Setting("row_limit") != "" {
		t.Errorf("the default: %v, %q", err, back.Setting("row_limit"))
	}
	if first, err := (SessionState{}).WithSetting("row_limit", "1"); err != nil || first.Setting("row_limit") != "1" {
		t.Errorf("of a new session: %v, %q", err, first.Setting("row_limit"))
	}
	other.SetState(SessionState{})
	if err := other.Set("row_limit", "3"); err != nil || other.rowLimit() != 3 || len(other.Lets()) > 0 {
		t.Errorf("%v, %d, %q", err, other.rowLimit(), other.Lets())
	}
}

// A plan for older servers skips the optimizer rules that those servers do not support, as well as
// the rules that the configuration disables.
func TestDisabledRules(t *testing.T) {
	s := New(Config{DisableRules: map[string]bool{"join-order": true, "push-filters": false, "nested-fields": false}}).
		NewSession(nil)
	for earlier, want := range map[bool]map[string]bool{
		false: {"join-order": true}, true: {"join-order": true, "nested-fields": true},
	} {
		got := s.disabledRules(&catalog{forEarlierServers: earlier})
		for _, name := range []string{"join-order", "push-filters", "nested-fields", "fold"} {
			if got[name] != want[name] {
				t.Errorf("for earlier servers: %v: rule %s is off: %v", earlier, name, got[name])
			}
		}
	}
}

// A query that runs during planning triggers one replan if it finds that the files do not match the
// plan. Other errors trigger no replan.
func TestWrongGuessOfPlanning(t *testing.T) {
	s := New(Config{Store: sdfs.Config{FS: disks.New()}}).NewSession(nil)
	cat := newCatalog(s)
	defer cat.close()
	guess := func(file string) error { return &connect.Error{File: file, Msg: "another type", Err: connect.ErrGuess} }
	for i, step := range []struct {
		err  error
		want bool
	}{
		{errors.New("other"), false}, {guess("a"), true}, {guess("a"), false}, {guess("b"), true},
		{dag.ErrChanged, true}, {dag.ErrChanged, false}, {guess("c"), false},
	} {
		if got := cat.recordWrongGuessOfPlanning(step.err); got != step.want {
			t.Errorf("%d: %v is a reason: %v", i, step.err, got)
		}
	}
	if !cat.wrongGuesses.needsAllRows("any") {
		t.Error("files that have changed are not read whole")
	}
}

// If the cluster rejects a plan, the types are inferred from all rows only if no file has changed.
// A changed file would already explain the rejection.
func TestRejectedPlanOfChangedFiles(t *testing.T) {
	versionsWith := func(generation uint64) *places.Versions {
		v := places.NewVersions()
		if _, err := v.CheckUnchanged(sdfs.FileInfo{Name: "a", ID: 1, Generation: generation}); err != nil {
			t.Fatal(err)
		}
		return v
	}
	for generation, want := range map[uint64]bool{1: true, 2: false} {
		cat := newCatalog(New(Config{Store: sdfs.Config{FS: disks.New()}}).NewSession(nil))
		cat.opener.Seen = versionsWith(generation)
		if got := cat.invalidateGuesses(dag.ErrChanged, versionsWith(1)); got != want ||
			cat.wrongGuesses.needsAllRows("a") != want {
			t.Errorf("generation %d after 1: all rows are read: %t", generation, got)
		}
		cat.close()
	}
}
