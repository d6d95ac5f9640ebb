package op

import (
	"errors"
	"strings"
	"testing"
)

// Remote usage is added to local usage, but does not count against the budget.
func TestMemoryReport(t *testing.T) {
	m := NewMemory(100)
	a := m.Account("sort")
	if err := errors.Join(a.Set(60), a.Set(40)); err != nil {
		t.Fatal(err)
	}
	a.Spill(5)
	m.SetRemoteUsage(1000, 2000, 300)
	m.SetRemoteUsage(1000, 3000, 400)
	if m.Used() != 1040 || m.Peak() != 3060 || m.Spilled() != 405 || m.Limit() != 100 {
		t.Errorf("used %d, peak %d, spilled %d of %d", m.Used(), m.Peak(), m.Spilled(), m.Limit())
	}
	if err := a.Set(90); err != nil {
		t.Errorf("what others hold counts here: %v", err)
	}
	if err := a.Set(101); !errors.As(err, new(*ExhaustedError)) {
		t.Errorf("101 of 100 bytes: %v", err)
	}
}

// A query may request a limit below the server's per-query cap. A separate limit applies to the
// total of all queries.
func TestShares(t *testing.T) {
	server := NewMemory(150)
	a, b, less := server.Share(100, 1000), server.Share(100, 0), server.Share(100, 10)
	x, y := a.Account("sort"), b.Account("join")
	for _, tc := range []struct {
		err  error
		want string
	}{
		{less.Account("sort").Set(11), "memory_limit = 10B"},
		{x.Set(101), "--query-memory"},
		{x.Set(90), ""},
		{y.Set(70), "--memory"},
		{b.Hold("repeat", 1, 1), "--memory"},
		{y.Set(60), ""},
		{b.Hold("repeat", 1, 1), "--memory"},
	} {
		if tc.want == "" && tc.err != nil ||
			tc.want != "" && (tc.err == nil || !strings.Contains(tc.err.Error(), tc.want)) {
			t.Errorf("%v; want %q", tc.err, tc.want)
		}
	}
	x.Close()
	for _, m := range []*Memory{a, b, less} {
		m.Close() // closing works even with open accounts
	}
	if server.Used() != 0 {
		t.Errorf("%d bytes are held by nobody", server.Used())
	}
}

// When large queries hold all memory, small queries can still run, up to a separate limit.
func TestLittleQueries(t *testing.T) {
	all := NewMemory(6400)
	large, little := all.Share(0, 0), all.Share(0, 0)
	if err := large.Account("sort").Set(6400); err != nil {
		t.Fatal(err)
	}
	if err := large.Account("sort").Set(1); err == nil {
		t.Error("the large one has more than there is")
	}
	a := little.Account("sort")
	if err := a.Set(100); err != nil {
		t.Error(err)
	}
	if err := a.Set(101); err == nil {
		t.Error("what is no little query has more than there is")
	}
	var others []*Memory
	for range 10 {
		m := all.Share(0, 0)
		others = append(others, m)
		if err := m.Account("sort").Set(100); err != nil {
			if len(others) < 3 {
				t.Error(err)
			}
			return
		}
	}
	t.Error("little queries have as much as they like")
}
