package files

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

var self = state.Holder{Node: state.ID{1}, Incarnation: 1}

// leader is a fake leader that the test controls.
type leader struct {
	t         *testing.T
	s         *state.State
	term      uint64
	confirmed func() // called after a majority confirms leadership
}

func (l *leader) State() *state.State { return l.s }
func (l *leader) Term() uint64        { return l.term }

func (l *leader) Read(ctx context.Context) (*state.State, error) {
	s := l.s
	if l.confirmed != nil {
		l.confirmed()
	}
	return s, ctx.Err()
}

func (l *leader) WaitApplied(context.Context, uint64) (*state.State, error) { return l.s, nil }

func (l *leader) do(entries ...state.Entry) {
	l.t.Helper()
	for _, e := range entries {
		var r state.Result
		if l.s, r = state.Apply(l.s, l.s.Index()+1, e); r.Err != nil {
			l.t.Fatal(r.Err)
		}
	}
}

// names builds a log entry that creates a file with one block.
func names(file string, b namespace.Block) state.Entry {
	return state.Entry{
		Kind: state.Files, Held: state.BlockHolders{Nodes: []state.Holder{self}, Blocks: [][]int{{0}}},
		Files: namespace.Entry{Kind: namespace.Create, Name: file, Lease: 5, Blocks: []namespace.Block{b}},
	}
}

func inStore(e namespace.Entry) state.Entry { return state.Entry{Kind: state.Files, Files: e} }

// newLeader returns the leader of a single-server cluster. Lease 5 is open, and file f is created
// with block b at index 5 and removed at index 6.
func newLeader(t *testing.T, b namespace.Block) *leader {
	t.Helper()
	l := &leader{t: t, s: state.New(), term: 1}
	l.do(
		state.Entry{Kind: state.Found, Cluster: state.ID{9}},
		state.Entry{Kind: state.Join, Node: self.Node, Incarnation: 1, Name: "a", Addr: "a:1"},
		state.Entry{Kind: state.Ready, Node: self.Node, Incarnation: 1},
		inStore(namespace.Entry{Kind: namespace.LeaseOpen, Lease: 5, Until: 1000}),
		names("f", b),
		inStore(namespace.Entry{Kind: namespace.Remove, Name: "f"}),
	)
	return l
}

// TestMayFree checks when a block that is unreferenced at index 6 may be deleted, depending on
// readers and leader changes.
func TestMayFree(t *testing.T) {
	b := namespace.Block{ID: namespace.BlockID{7}, Length: 1}
	tick := state.Entry{Kind: state.Set, Name: "x", Value: "y"}
	for _, tc := range []struct {
		name   string
		script func(l *leader, pin func(count, index uint64, end bool))
		want   bool
	}{
		{"nobody reads", func(*leader, func(uint64, uint64, bool)) {}, true},
		{"an entry names it again", func(l *leader, _ func(uint64, uint64, bool)) { l.do(names("g", b)) }, false},
		{"the leader is behind the asker", func(l *leader, _ func(uint64, uint64, bool)) {
			l.s = state.New()
			l.do(state.Entry{Kind: state.Found, Cluster: state.ID{9}})
		}, false},
		{"a reader is at 5", func(_ *leader, pin func(uint64, uint64, bool)) { pin(1, 5, false) }, false},
		{"a reader is at 6", func(_ *leader, pin func(uint64, uint64, bool)) { pin(1, 6, false) }, true},
		{"a reader opens its first file now", func(l *leader, pin func(uint64, uint64, bool)) {
			pin(1, 0, false)
			l.do(tick)
		}, true},
		{"a reader goes on", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			pin(2, 6, false)
		}, true},
		{"a reader does not know yet where it is", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			pin(2, 0, false)
		}, false},
		{"a reader has ended", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			pin(2, 0, true)
		}, true},
		{"a reader has ended, and begun", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			pin(2, 0, true)
			pin(3, 0, false)
		}, true},
		{"an end is overtaken by an opening", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(2, 5, false)
			pin(1, 0, true)
		}, false},
		{"a renewal is overtaken by an opening", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(2, 5, false)
			pin(1, 6, false)
		}, false},
		{"an opening is overtaken by the end", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(2, 0, true)
			pin(1, 5, false)
		}, true},
		{"a reader has been silent for almost as long as a pin lasts", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			time.Sleep(PinDuration - 1)
		}, false},
		{"a reader has been silent for longer", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			time.Sleep(PinDuration + 1)
		}, true},
		{"a reader is back after that", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			time.Sleep(PinDuration + 1)
			pin(2, 0, false)
		}, true},
		{"a reader renews", func(_ *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			time.Sleep(PinDuration - 1)
			pin(2, 5, false)
			time.Sleep(PinDuration - 1)
		}, false},
		{"the term has begun", func(l *leader, _ func(uint64, uint64, bool)) { l.term = 2 }, false},
		{"the term began almost as long ago as a pin lasts", func(l *leader, pin func(uint64, uint64, bool)) {
			l.term = 2
			pin(1, 6, false)
			time.Sleep(PinDuration - 1)
		}, false},
		{"the term began longer ago", func(l *leader, pin func(uint64, uint64, bool)) {
			l.term = 2
			pin(1, 6, false)
			time.Sleep(PinDuration)
		}, true},
		{"it has not led for long", func(l *leader, pin func(uint64, uint64, bool)) {
			l.term = 0
			pin(1, 6, false)
			time.Sleep(PinDuration)
		}, false},
		{"it was deposed, and leads again", func(l *leader, pin func(uint64, uint64, bool)) {
			l.term = 0
			pin(1, 5, false) // this request must be ignored
			l.term = 3
			pin(1, 6, false)
			time.Sleep(PinDuration)
		}, true},
		{"it was deposed, and leads again since now", func(l *leader, pin func(uint64, uint64, bool)) {
			l.term = 0
			pin(1, 5, false)
			l.term = 3
		}, false},
		// The leader process is paused after a majority has confirmed its leadership. Meanwhile,
		// the reader renews its pin with the next leader.
		{"the server was stopped while it judged", func(l *leader, pin func(uint64, uint64, bool)) {
			pin(1, 5, false)
			l.confirmed = func() { time.Sleep(2 * PinDuration) }
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeader(t, b)
				h := NewRemovalHorizon(l)
				pin := func(count, index uint64, end bool) {
					if _, err := h.Pin(t.Context(),
						&api.PinRequest{Session: 1, Count: count, Index: index, End: end}); err != nil {
						t.Fatal(err)
					}
				}
				h.lowestPin(0) // start the term
				time.Sleep(PinDuration)
				tc.script(l, pin)
				may, err := h.FreeableBlocks(t.Context(), []namespace.BlockID{b.ID, {8}}, 6)
				if err != nil || len(may) != 2 || may[0] != tc.want {
					t.Errorf("%v, %v; want %v", may, err, tc.want)
				}
			})
		})
	}
}

// TestPins checks that the index reported to the leader never exceeds the index at which any open
// file was opened, even if responses are delayed.
func TestPins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t, namespace.Block{ID: namespace.BlockID{7}, Length: 1})
		h := NewRemovalHorizon(l)
		h.lowestPin(0)
		time.Sleep(PinDuration)
		p := newPins(nil)
		p.renewing = true // the test sends the renewals itself
		step := func(what string, req *api.PinRequest, tells, pinned uint64) uint64 {
			t.Helper()
			// The log advances concurrently.
			l.confirmed = func() { l.do(state.Entry{Kind: state.Set, Name: "x", Value: what}) }
			at, err := h.Pin(t.Context(), req)
			if err != nil || req.GetIndex() != tells || h.lowestPin(l.s.Index()) != pinned {
				t.Errorf("%s: reported index %d, pinned index %d, %v; want %d, %d",
					what, req.GetIndex(), h.lowestPin(l.s.Index()), err, tells, pinned)
			}
			return at
		}
		renewal := func() *api.PinRequest {
			p.mu.Lock()
			defer p.mu.Unlock()
			return p.request()
		}
		a, req := p.addPin(0)
		atA := step("the first opening, whose answer is on its way", req, 0, 6)
		b, req := p.addPin(0)
		atB := step("the second, which is answered at once", req, 0, 6)
		p.setIndex(b, atB)
		step("a renewal before the first is answered", renewal(), 0, 6)
		p.setIndex(a, atA)
		step("a renewal", renewal(), 6, 6)
		p.removePin(a)
		step("the first is closed", renewal(), 7, 7)
		c, _ := p.addPin(0) // this request is lost
		p.removePin(b)
		step("the third has no answer; it will be no earlier than the second", renewal(), 7, 7)
		p.removePin(c)
		if last := renewal(); !last.GetEnd() {
			t.Error("nothing is open, and the leader is not told")
		} else {
			step("the end", last, 0, l.s.Index()+1)
		}
		d, _ := p.addPin(0)
		step("a renewal of what was opened again", renewal(), 7, 7)
		p.removePin(d)
	})
}

// TestPinsEnd checks that the pins of readers that have gone away are removed even if
// FreeableBlocks is never called. It also checks that a request that only asks for the index stores
// no pin.
func TestPinsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := NewRemovalHorizon(newLeader(t, namespace.Block{ID: namespace.BlockID{7}, Length: 1}))
		pin := func(session, count uint64, end bool) {
			t.Helper()
			if at, err := h.Pin(t.Context(), &api.PinRequest{Session: session, Count: count, End: end}); err != nil ||
				at != 6 {
				t.Fatal(at, err)
			}
		}
		session := uint64(1)
		most := 0
		for began := time.Now(); time.Since(began) < time.Hour; time.Sleep(time.Second) {
			pin(session, 1, false)
			if session%2 == 0 { // odd-numbered readers exit without releasing their pins
				pin(session, 2, true)
			}
			session++
			most = max(most, len(h.pins))
		}
		if minute := int(PinDuration / time.Second); most > 2*minute+2 {
			t.Errorf("%d pins, of %d readers a minute", most, minute)
		}
		before := len(h.pins)
		pin(session, 0, true)
		if len(h.pins) != before {
			t.Error("who asked for the index alone is remembered")
		}
		pin(session, 2, true) // this request arrives before an older one
		pin(session, 1, false)
		if p := h.pins[session]; !p.ended || p.count != 2 {
			t.Errorf("an opening that was overtaken by the end left %+v", p)
		}
	})
}

// TestSweep checks that the leader compares a request with the recorded pin before it removes
// expired pins.
func TestSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := NewRemovalHorizon(newLeader(t, namespace.Block{ID: namespace.BlockID{7}, Length: 1}))
		pin := func(session, count uint64, end bool) {
			if _, err := h.Pin(t.Context(),
				&api.PinRequest{Session: session, Count: count, Index: 5, End: end}); err != nil {
				t.Fatal(err)
			}
		}
		pin(1, 1, false) // triggers a sweep
		time.Sleep(PinDuration / 2)
		pin(2, 3, true)
		time.Sleep(PinDuration + 1) // the pin has expired, and a sweep is due
		pin(2, 2, false)
		if p := h.pins[2]; !p.ended || p.count != 3 {
			t.Errorf("an end was forgotten for the message that it had overtaken: %+v", p)
		}
		pin(1, 2, false)
		if len(h.pins) != 1 || h.lowestPin(6) != 5 {
			t.Errorf("%+v", h.pins)
		}
	})
}
