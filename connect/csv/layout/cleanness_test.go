package layout

import "testing"

// TestCleanness checks that intact fields score 1 and that fields with a leftover delimiter or
// quote score lower.
func TestCleanness(t *testing.T) {
	var l Layout
	for text, want := range map[string]float64{
		"": 1, "ab": 1, "it's": 1, "'tis": 1, "x'": 1, "'": 1, "1.5": 1,
		"\"a": 0.5, "a\"": 0.5, "\"": 0.5, "'a'": 0.5, "''": 0.5,
		"a;b": 0.4, "a|b": 0.4, "a\tb": 0.4, "a,b": 0.4, "a;": 0.4, ";a": 0.4, "1;5": 0.4,
		"a; b": 0.9, "a, b": 0.9, "1, 5": 0.9, "a, b;c": 0.4, "a;b, c": 0.4, "\"a, b": 0.5,
		"1,5": 1, "0,9": 1, "1,x": 0.4, "x,5": 0.4, ",5": 0.4, "5,": 0.4, "1,5;2": 0.4, "1,:": 0.4, ":,1": 0.4,
	} {
		if got := l.cleanness([]byte(text), false); got != want {
			t.Errorf("%q: %v, not %v", text, got, want)
		}
		if got := l.cleanness([]byte(text), true); got != 1 {
			t.Errorf("%q in quotes: %v, not 1", text, got)
		}
	}
}
