package match

import (
	"math/rand/v2"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"testing"
)

func backtrackerOf(t *testing.T, pattern string) *Backtracker {
	t.Helper()
	tree, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		t.Fatal(err)
	}
	prog, err := syntax.Compile(tree.Simplify())
	if err != nil {
		t.Fatal(err)
	}
	return NewBacktracker(prog, tree.MaxCap())
}

func randomGroupedPattern(rng *rand.Rand, depth int) string {
	atoms := []string{
		"a", "b", "ab", "é", "/", ".", "(?s:.)", "[^/]", "[^é]", "[a-c]", `\w`, `\pL`, `\S`, "(?i:k)", "(?i:É)",
		`\x{FFFD}`, "^", "$", "(?m:^)", "(?m:$)", `\b`, `\B`, "",
	}
	repeats := []string{"", "", "", "*", "+", "?", "*?", "+?", "??", "{2}", "{0,2}", "{0}"}
	var p strings.Builder
	for range 1 + rng.IntN(3) {
		part := "(?:" + atoms[rng.IntN(len(atoms))] + ")"
		switch choice := rng.IntN(6); {
		case depth > 0 && choice == 0:
			part = "(" + randomGroupedPattern(rng, depth-1) + ")"
		case depth > 0 && choice == 1:
			part = "(" + randomGroupedPattern(rng, depth-1) + "|" + randomGroupedPattern(rng, depth-1) + ")"
		}
		p.WriteString(part + repeats[rng.IntN(len(repeats))])
	}
	return p.String()
}

func TestBacktrackerAgreesWithRegexp(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	pieces := []string{"a", "a", "b", "c", "/", "é", "É", "K", "\u212a", "\n", " ", "\xff", "\xc3", "\xa9", "\ufffd"}
	searches, finished := 0, 0
	for range 8000 {
		pattern := randomGroupedPattern(rng, 2)
		re, b := regexp.MustCompile(pattern), backtrackerOf(t, pattern)
		for range 20 {
			var s []byte
			for range rng.IntN(10) {
				s = append(s, pieces[rng.IntN(len(pieces))]...)
			}
			searches++
			if got, ok := b.Find(s); ok {
				finished++
				if want := re.FindSubmatchIndex(s); !slices.Equal(got, want) {
					t.Fatalf("%s in %q: got %v, want %v", pattern, s, got, want)
				}
			}
		}
	}
	if finished < searches*3/4 {
		t.Errorf("only %d of %d searches finished", finished, searches)
	}
}

func TestBacktrackerAbandonsExponentialSearch(t *testing.T) {
	if got, ok := backtrackerOf(t, `(a+)+b`).Find([]byte(strings.Repeat("a", 100))); ok {
		t.Errorf("the search finished with %v", got)
	}
}
