package lru

import "testing"

func TestCache(t *testing.T) {
	c := New[string, int](10)
	check := func(step, keys string, cost int64) {
		t.Helper()
		got := ""
		for _, key := range []string{"a", "b", "c", "d"} {
			if _, ok := c.Peek(key); ok {
				got += key
			}
		}
		if got != keys || c.Cost() != cost {
			t.Fatalf("%s: keys %q cost %d, want %q and %d", step, got, c.Cost(), keys, cost)
		}
	}
	c.Add("a", 1, 4)
	c.Add("b", 2, 6)
	check("exactly full", "ab", 10)
	c.Get("a")
	c.Peek("b")
	c.Add("c", 3, 1)
	check("only Get counts as a use", "ac", 5)
	c.Add("a", 4, 2)
	c.Add("d", 5, 7)
	check("replacing refunds the old cost", "acd", 10)
	if v, _ := c.Get("a"); v != 4 {
		t.Errorf("a = %d, want 4", v)
	}
	c.Add("a", 6, 11)
	check("an oversized value removes only its predecessor", "cd", 8)
	c.ForceAdd("b", 7, 11)
	check("a forced value evicts all others", "b", 11)
	c.Remove("b")
	check("removed", "", 0)
}
