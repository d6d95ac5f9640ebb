package expr

import (
	"crypto/md5" //nolint:gosec // tests the SQL hash function
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// textReferences holds reference implementations of string functions, based on package strings.
// Each takes two strings a and b and an integer n.
var textReferences = map[string]func(a, b string, n int) any{
	"a || b":                func(a, b string, _ int) any { return a + b },
	"a = b":                 func(a, b string, _ int) any { return a == b },
	"a < b":                 func(a, b string, _ int) any { return a < b },
	"a >= b":                func(a, b string, _ int) any { return a >= b },
	"length(a)":             func(a, _ string, _ int) any { return utf8.RuneCountInString(a) },
	"upper(a)":              func(a, _ string, _ int) any { return strings.ToUpper(a) },
	"lower(a)":              func(a, _ string, _ int) any { return strings.ToLower(a) },
	"contains(a, b)":        func(a, b string, _ int) any { return strings.Contains(a, b) },
	"starts_with(a, b)":     func(a, b string, _ int) any { return strings.HasPrefix(a, b) },
	"ends_with(a, b)":       func(a, b string, _ int) any { return strings.HasSuffix(a, b) },
	"replace(a, b, 'xy')":   func(a, b string, _ int) any { return replaceUnlessEmpty(a, b, "xy") },
	"trim(a)":               func(a, _ string, _ int) any { return strings.Trim(a, " ") },
	"trim(a, 'ab')":         func(a, _ string, _ int) any { return strings.Trim(a, "ab") },
	"ltrim(a, 'ab')":        func(a, _ string, _ int) any { return strings.TrimLeft(a, "ab") },
	"rtrim(a, 'ab')":        func(a, _ string, _ int) any { return strings.TrimRight(a, "ab") },
	"reverse(a)":            func(a, _ string, _ int) any { r := []rune(a); slices.Reverse(r); return string(r) },
	"md5(a)":                func(a, _ string, _ int) any { return fmt.Sprintf("%x", md5.Sum([]byte(a))) }, //nolint:gosec // tests the SQL hash function
	"sha256(a)":             func(a, _ string, _ int) any { return fmt.Sprintf("%x", sha256.Sum256([]byte(a))) },
	"hex(a)":                func(a, _ string, _ int) any { return strings.ToUpper(hex.EncodeToString([]byte(a))) },
	"decode(unhex(hex(a)))": func(a, _ string, _ int) any { return a },
	"url_encode(a)":         func(a, _ string, _ int) any { return percentEncoded(a) },
	"url_decode(a)":         func(a, _ string, _ int) any { return a }, // the test strings contain no %
	"strpos(a, b)": func(a, b string, _ int) any {
		return utf8.RuneCountInString(a[:max(0, strings.Index(a, b))]) + min(1, strings.Index(a, b)+1)
	},
	"left(a, n)":   func(a, _ string, n int) any { r := []rune(a); return string(r[:clampTo(r, n)]) },
	"right(a, n)":  func(a, _ string, n int) any { r := []rune(a); return string(r[len(r)-clampTo(r, n):]) },
	"repeat(a, n)": func(a, _ string, n int) any { return strings.Repeat(a, max(0, n)) },
	"substr(a, 2, abs(n))": func(a, _ string, n int) any {
		r := []rune(a)
		r = r[min(1, len(r)):]
		return string(r[:min(len(r), max(n, -n))])
	},
	"lpad(a, abs(n), 'xyz')": func(a, _ string, n int) any {
		return padding(a, max(n, -n)) + firstRunes(a, max(n, -n))
	},
	"rpad(a, abs(n), 'xyz')": func(a, _ string, n int) any {
		return firstRunes(a, max(n, -n)) + padding(a, max(n, -n))
	},
	"url_decode(url_encode(a))": func(a, _ string, _ int) any { return a },
	"translate(a, b, 'xyé')":    func(a, b string, _ int) any { return translated(a, []rune(b), []rune("xyé")) },
	"translate(a, 'ab', 'x')": func(a, _ string, _ int) any {
		return strings.NewReplacer("a", "x", "b", "").Replace(a)
	},
}

// translated is a reference implementation of the SQL function translate. It replaces each
// character of the "from" string with the corresponding character of the "to" string, or deletes
// the character if there is no corresponding one.
func translated(a string, from, to []rune) string {
	return strings.Map(func(r rune) rune {
		switch i := slices.Index(from, r); {
		case i < 0:
			return r
		case i < len(to):
			return to[i]
		}
		return -1
	}, a)
}

func replaceUnlessEmpty(a, b, with string) string {
	if b == "" {
		return a
	}
	return strings.ReplaceAll(a, b, with)
}

// clampTo returns the number of characters that left() and right() keep. A negative n keeps all but
// -n characters.
func clampTo(r []rune, n int) int {
	if n < 0 {
		n = max(0, len(r)+n)
	}
	return min(n, len(r))
}

func firstRunes(a string, n int) string { r := []rune(a); return string(r[:min(n, len(r))]) }

func padding(a string, n int) string {
	return strings.Repeat("xyz", n)[:max(0, n-utf8.RuneCountInString(a))]
}

func percentEncoded(a string) (out string) {
	for _, c := range []byte(a) {
		if strings.IndexByte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~", c) >= 0 {
			out += string(c)
		} else {
			out += fmt.Sprintf("%%%02X", c)
		}
	}
	return out
}

// TestTextFunctions compares string functions with package strings, using every ASCII character and
// random strings.
func TestTextFunctions(t *testing.T) {
	r := rand.New(rand.NewPCG(8, 9))
	pieces := []string{
		"a", "b", "ab", "B", "Z", " ", "é", "日本", "😀", "z", "0", "9", "/", "a longer piece of text", "\u0080", "\u07ff",
		"\u0800", "\uffff", "\U00010000", "\U0010ffff",
	}
	random := func() (s string) {
		for range r.IntN(5) {
			s += pieces[r.IntN(len(pieces))]
		}
		return s
	}
	var as, bs, ns []string
	var numbers []int
	for i := range 600 {
		a, b, n := random(), random(), r.IntN(12)-4
		if i < 128 {
			a = string(rune(i)) + a
		}
		if i%3 == 0 && a != "" {
			b = string([]rune(a)[r.IntN(utf8.RuneCountInString(a)):]) // make the second string a substring of the first
		}
		a = strings.ReplaceAll(a, "%", "$")
		as, bs, ns, numbers = append(as, a), append(bs, b), append(ns, fmt.Sprint(n)), append(numbers, n)
	}
	mem := checked(t)
	cols := types.Schema{{Name: "a", Type: types.STRING}, {Name: "b", Type: types.STRING}, {Name: "n", Type: types.INT}}
	in := Input{Rows: len(as)}
	for i, values := range [][]string{as, bs, ns} {
		in.Cols = append(in.Cols, makeColumn(t, mem, cols[i].Type, values...))
	}
	defer vec.ReleaseAll(in.Cols)
	for src, reference := range textReferences {
		got, err := show(t, mem, parse(t, src, cols...), in, nil)
		if err != nil {
			t.Errorf("%s: %v", src, err)
			continue
		}
		for i := range got {
			if want := fmt.Sprint(reference(as[i], bs[i], numbers[i])); got[i] != want {
				t.Errorf("%s for %q, %q, %d: %q, want %q", src, as[i], bs[i], numbers[i], got[i], want)
				break
			}
		}
	}
}
