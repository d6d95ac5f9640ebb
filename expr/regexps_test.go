package expr

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// randomPattern returns a random valid regular expression.
func randomPattern(r *rand.Rand) string {
	pieces := []string{
		"a", "b", "ab", "c", ".", "é", "[ab]", "[^a]", `\d`, `\w`, `\s`, "^", "$", `\b`, `\B`, "(a|b)", "(?:ab|c)",
		"(b+)", "(?i:AB)", "x", " ", `\A`, `\z`,
	}
	after := []string{"", "", "", "", "", "*", "+", "?", "*?", "{2}", "{1,2}"}
	for {
		var b strings.Builder
		for range 1 + r.IntN(5) {
			b.WriteString(pieces[r.IntN(len(pieces))] + after[r.IntN(len(after))])
			if r.IntN(8) == 0 {
				b.WriteByte('|')
			}
		}
		if _, err := regexp.Compile(b.String()); err == nil {
			return b.String()
		}
	}
}

// TestRegularExpressions compares the regular expression functions with package regexp, using
// random patterns and strings.
func TestRegularExpressions(t *testing.T) {
	r := rand.New(rand.NewPCG(15, 16))
	pieces := []string{"a", "b", "ab", "c", "é", "1", " ", "x", "aab", "B"}
	var texts []string
	for range 60 {
		text := ""
		for range r.IntN(7) {
			text += pieces[r.IntN(len(pieces))]
		}
		texts = append(texts, text)
	}
	mem := checked(t)
	in := Input{Rows: len(texts), Cols: nil}
	in.Cols = append(in.Cols, makeColumn(t, mem, types.STRING, texts...))
	defer vec.ReleaseAll(in.Cols)
	s := types.Field{Name: "s", Type: types.STRING}
	for range 400 {
		pattern := randomPattern(r)
		re := regexp.MustCompile(pattern)
		whole := regexp.MustCompile(`\A(?:` + pattern + `)\z`)
		for src, reference := range map[string]func(string) any{
			"s ~ '%s'":                     func(s string) any { return re.MatchString(s) },
			"regexp_full_match(s, '%s')":   func(s string) any { return whole.MatchString(s) },
			"regexp_extract(s, '%s')":      func(s string) any { return re.FindString(s) },
			"regexp_replace(s, '%s', '<')": func(s string) any { return replaceFirst(re, s, "<") },
		} {
			src = fmt.Sprintf(src, pattern)
			got, err := show(t, mem, parse(t, src, s), in, nil)
			if err != nil {
				t.Errorf("%s: %v", src, err)
				continue
			}
			for i := range got {
				if want := fmt.Sprint(reference(texts[i])); got[i] != want {
					t.Errorf("%s for %q: %q, want %q", src, texts[i], got[i], want)
					break
				}
			}
		}
	}
}

func replaceFirst(re *regexp.Regexp, s, with string) string {
	at := re.FindStringIndex(s)
	if at == nil {
		return s
	}
	return s[:at[0]] + with + s[at[1]:]
}

// TestOptionsOfPatterns checks regular expression options, alone and in combination, on the string
// "A\nb".
func TestOptionsOfPatterns(t *testing.T) {
	var tests []struct{ src, want string }
	for _, c := range []struct{ pattern, holds, fails string }{
		{"^b$", "m n p mi im sm ms mg gm", "i s c g"}, {"^B$", "im mi in ni ims", "m i s is"},
		{"A.b", "s si is sc ms", "m i c"}, {"a.B", "is si ism", "i s im"}, {"a", "i ic gi", "c s m l"},
		{"A.", "s", "l ls sl"}, {"[A]", "c", "l li"},
	} {
		for i, options := range []string{c.holds, c.fails} {
			for _, o := range strings.Fields(options) {
				tests = append(tests, struct{ src, want string }{
					"regexp_matches('A' || chr(10) || 'b', '" + c.pattern + "', '" + o + "')", fmt.Sprint(i == 0),
				})
			}
		}
	}
	checkConstants(t, tests)
}
