package places

import (
	"math/rand/v2"
	"testing"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/sdfs"
)

// The store pattern matches a superset of the names that the glob matches.
func TestWider(t *testing.T) {
	for pattern, want := range map[string]string{
		"a/b.csv": "a/b.csv", "a/*.csv": "a**.csv", "a/**": "a**", "logs/**/x*7.csv": "logs**7.csv",
		"a/{b,{c,d}}/x": "a**x", `a\*b`: "a**b", "**/": "**",
	} {
		if got := storePattern(pattern); got != want {
			t.Errorf("%s: %s, not %s", pattern, got, want)
		}
	}
	rnd := rand.New(rand.NewPCG(1, 1))
	text := func(parts []string, most int) (s string) {
		for range 1 + rnd.IntN(most) {
			s += parts[rnd.IntN(len(parts))]
		}
		return s
	}
	matched := 0
	for range 300000 {
		pattern := text([]string{
			"a", "b", "/", "/", "*", "**", "**/", "/**", "?", "[ab]", "[^a]", "[!b/]", "{a,b/a}", "{a*,}", `\*`, `\a`,
		}, 6)
		name := text([]string{"a", "b", "/", "*", "ab", "a/b"}, 5)
		if !doublestar.ValidatePattern(pattern) || !doublestar.MatchUnvalidated(pattern, name) {
			continue
		}
		matched++
		if ok, err := sdfs.Match(storePattern(pattern), name); !ok || err != nil {
			t.Fatalf("%q fits %q, and %q does not: %v", pattern, name, storePattern(pattern), err)
		}
	}
	if matched < 5000 {
		t.Errorf("only %d fits were tried", matched)
	}
}
