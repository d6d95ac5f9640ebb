package match

import (
	"math/rand/v2"
	"regexp"
	"regexp/syntax"
	"strings"
	"testing"
)

// TestAnchors compares the automaton with package regexp for patterns with ^ and $ in arbitrary
// positions.
func TestAnchors(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"^", "$", "a", "b?", "(a|^)", "(b|$)", "(^|$)", "a*"}
	lines := []string{"", "a", "b", "ab", "ba", "aab"}
	for range 3000 {
		expr := ""
		for range 1 + r.IntN(4) {
			expr += pieces[r.IntN(len(pieces))]
		}
		re, err := syntax.Parse(expr, syntax.Perl)
		if err != nil {
			t.Fatal(err)
		}
		prog, err := syntax.Compile(re.Simplify())
		if err != nil {
			t.Fatal(err)
		}
		a, reference, want, text := New(prog, 1000), regexp.MustCompile(expr), 0, ""
		for range 1 + r.IntN(9) {
			line := lines[r.IntN(len(lines))]
			match := reference.MatchString(line)
			if got := a.Match([]byte(line)); got != match {
				t.Fatalf("%q in %q: %t", expr, line, got)
			}
			if match {
				want++
			}
			text += line + "\n"
		}
		if got := a.Count([]byte(text)); got != want {
			t.Fatalf("%q in %q: %d lines, not %d", expr, strings.Split(text, "\n"), got, want)
		}
	}
}
