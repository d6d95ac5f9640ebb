package match

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"testing"
	"unicode/utf8"
)

func automatonOf(t *testing.T, expr string, kilobytes int) *Automaton {
	t.Helper()
	re, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		t.Fatal(err)
	}
	prog, err := syntax.Compile(re.Simplify())
	if err != nil {
		t.Fatal(err)
	}
	return New(prog, kilobytes)
}

// TestRangesOfCharacters checks character ranges that start or end where the UTF-8 length changes
// or a continuation byte wraps around.
func TestRangesOfCharacters(t *testing.T) {
	var edges []rune
	for _, r := range []rune{
		0, 'm', 0x7F, 0xBF, 0x7FF, 0xFFF, 0xD7FF, 0xD900, 0xDFFE, 0xDFFF, 0xE03F, 0xFFFF, 0x1003F, 0x10FFF, 0x3FFFF,
		utf8.MaxRune - 1,
	} {
		edges = append(edges, r, r+1)
	}
	for i, low := range edges {
		for _, high := range edges[i:] {
			a := automatonOf(t, fmt.Sprintf(`^[\x{%x}-\x{%x}]$`, low, high), 1000)
			for _, r := range edges {
				for _, r := range []rune{r - 1, r, r + 1} {
					if !utf8.ValidRune(r) || r == '\n' {
						continue
					}
					if got, want := a.Match([]byte(string(r))), low <= r && r <= high; got != want {
						t.Fatalf("%x in %x to %x: %v", r, low, high, got)
					}
				}
			}
		}
	}
}

// TestKindsOfCharacters compares wildcards, character classes and case folding with package regexp.
func TestKindsOfCharacters(t *testing.T) {
	texts := []string{
		"", "a", "A", "k", "K", "\u212A", "s", "ſ", "é", "É", "ß", "ẞ", "世", "𝄞", "\U0010FFFF", "ab", "世x",
		"7", "-", " ",
	}
	for _, expr := range []string{
		"^.$", "(?s)^.$", "^..$", "^a$", "(?i)^a$", "(?i)^k$", "(?i)^S$", "(?i)^é$", "^é$", "^[^a]$", "^[aé世]$",
		"(?i)^[k-s]$", `^\d$`, `^\W$`, `^\pL$`, "^[a-c世𝄞]$", "世", "^$", "^(a|世)x?b?$",
	} {
		a, want := automatonOf(t, expr, 1000), regexp.MustCompile(expr)
		for _, s := range texts {
			if got := a.Match([]byte(s)); got != want.MatchString(s) {
				t.Errorf("%s in %q: %v", expr, s, got)
			}
		}
	}
}

// TestFewStates checks that no line is missed or counted twice when the state cache overflows.
func TestFewStates(t *testing.T) {
	const expr = "a.{4}b$"
	want, re, lines := 0, regexp.MustCompile(expr), []string{}
	for i := range 300 {
		line := strings.NewReplacer("0", "a", "1", "b").Replace(fmt.Sprintf("%012b", i*2731%4096))[i%3:]
		if re.MatchString(line) {
			want++
		}
		lines = append(lines, line)
	}
	text := []byte(strings.Join(lines, "\n") + "\n")
	for _, room := range []int{4, 20, 1000} {
		a := automatonOf(t, expr, room)
		if a.Rebuilds() != 0 {
			t.Errorf("%d rebuilds at first", a.Rebuilds())
		}
		for range 2 {
			if got := a.Count(text); got != want {
				t.Errorf("%d lines with room for %d states, not %d", got, room, want)
			}
		}
		if (a.Rebuilds() > 0) != (room < 1000) {
			t.Errorf("%d rebuilds with room for %d states", a.Rebuilds(), room)
		}
		for _, line := range lines[:50] {
			if got := a.Match([]byte(line)); got != re.MatchString(line) {
				t.Fatalf("%s with room for %d states: %v", line, room, got)
			}
		}
	}
}

// TestRun checks that Run stops at the byte that completes a match and returns the start state.
func TestRun(t *testing.T) {
	for _, tt := range []struct {
		expr, text string
		at         int
	}{
		{"b", "abc", 1}, {"b", "ab\n", 1}, {"b$", "abc\n", -1}, {"b$", "ab\nx", 2}, {"b", "aaa", -1},
		{"b", "a\nxb\n", 3}, {"^$", "x\n\n", 2}, {"b", "", -1},
	} {
		a := automatonOf(t, tt.expr, 1000)
		for range 2 { // the second run uses cached states
			s, at := a.Run(a.Start(), []byte(tt.text))
			if at != tt.at || at >= 0 && s != a.Start() {
				t.Errorf("%s in %q: %d, at the start %v", tt.expr, tt.text, at, s == a.Start())
			}
		}
	}
}

// TestIsExact checks that patterns with word boundary or multiline assertions are reported as
// inexact.
func TestIsExact(t *testing.T) {
	for expr, want := range map[string]bool{
		"a.*b": true, "^a$": true, `\Aa\z`: true, `\ba`: false, `a\B`: false, "(?m)^a": false, "(?m)a$": false,
		"^(a|b+)$": true,
	} {
		re, err := syntax.Parse(expr, syntax.Perl)
		if err != nil {
			t.Fatal(err)
		}
		prog, err := syntax.Compile(re.Simplify())
		if err != nil {
			t.Fatal(err)
		}
		if got := IsExact(prog); got != want {
			t.Errorf("%s: %v", expr, got)
		}
	}
}
