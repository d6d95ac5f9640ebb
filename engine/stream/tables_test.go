package stream

import (
	"testing"

	"github.com/rainsql/rainsql/engine/places"
)

// If a view commits between the poll and the binding, it must count as changed, even though the
// polled version is the old one. Treating it as unchanged would skip that epoch's rows permanently.
func TestViewCommitsAfterPoll(t *testing.T) {
	polled := map[string]places.TableVersion{"frontier": {Stamp: "1"}}
	w := &tableWatcher{
		Tables: Tables{Files: map[string]string{"v": "frontier"}, Views: map[string]*View{"v": {}}},
		bound:  polled,
	}
	w.markRead()
	in := epochInputs{tables: w}
	if in.HasChanged("v") {
		t.Error("an idle view has changed")
	}
	w.Views["v"].position.Epoch++
	if !in.HasChanged("v") {
		t.Error("the view's new epoch is skipped")
	}
}
