package functions

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// TestPatternShortcuts checks that the needle and automaton fast paths find the same matches as
// package regexp, from any start offset.
func TestPatternShortcuts(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 6))
	pieces := []string{"id=", "id", "=", "a", "b", "&", "é", "𝄞", " ", "\n", "\xc3", "\xa9", "x1", "-"}
	env := &Env{}
	for _, expr := range []string{
		`(&|^)id=([^&]*)`, `^id=`, `\bid\b`, `(?m)^id=(.*)$`, `.id`, `[^a]{1,2}id`, `(a|é)?.id=x`, `id=$`, `(a|^)b*id`,
		`(?i)ID=`, `a.*b`, `[ab]+é`, `(a|b)+x1`, `(?s)a.{3}id`,
		`a{2}$`, `\Bid`, `(?:^|[^a])id=`, `𝄞{1,3}.id`, `\s|id=\S`, `(b|&)(id)?(=|x1)`, `id=`, `a*`, `[^\n]id`,
		`\x{FFFD}id`, `\Aid|a\z`,
	} {
		re := regexp.MustCompile(expr)
		p, err := (&kernelCall{mem: memory.DefaultAllocator}).compilePattern(expr, "")
		if err != nil {
			t.Fatal(err)
		}
		long := *p
		long.size = 1 << 28 // force the code path for long inputs, which finds one match at a time
		for range 3000 {
			var text []byte
			for range rnd.IntN(9) {
				text = append(text, pieces[rnd.IntN(len(pieces))]...)
			}
			if got, err := p.match(env, text); err != nil || got != re.Match(text) {
				t.Fatalf("%s in %q: %v, %v, not %v", expr, text, got, err, !got)
			}
			if got, err := p.find(env, text, 0); err != nil || !reflect.DeepEqual(got, re.FindSubmatchIndex(text)) {
				t.Fatalf("%s in %q: %v, %v, not %v", expr, text, got, err, re.FindSubmatchIndex(text))
			}
			var all [][]int
			if err := long.each(env, text, func(at []int) error { all = append(all, at); return nil }); err != nil {
				t.Fatal(err)
			}
			if want := re.FindAllSubmatchIndex(text, -1); !reflect.DeepEqual(all, want) {
				t.Fatalf("%s in %q: all %v, not %v", expr, text, all, want)
			}
		}
		if p.lines.Automaton == nil && p.needle.Text == "" {
			t.Errorf("%s got no automaton", expr)
		}
	}
}

// TestStoppedSearch checks that a canceled search returns ErrStopped rather than reporting no
// match.
func TestStoppedSearch(t *testing.T) {
	p, err := (&kernelCall{mem: memory.DefaultAllocator}).compilePattern("(a.*b|a.*c)", "")
	if err != nil {
		t.Fatal(err)
	}
	p.size = quickWork / 100 // simulate a large pattern
	s := []byte(strings.Repeat("a", 1000))
	ended := make(chan struct{})
	close(ended)
	for _, stop := range []chan struct{}{nil, ended} {
		env, want := &Env{Stop: stop}, error(nil)
		if stop != nil {
			want = ErrStopped
		}
		_, err := p.search(env, p.re, s)
		if !errors.Is(err, want) {
			t.Errorf("search: %v, not %v", err, want)
		}
		if _, err := p.find(env, s, 1); !errors.Is(err, want) {
			t.Errorf("find: %v, not %v", err, want)
		}
	}
	r := newStoppable(&Env{Stop: ended}, p, s)
	if found := p.re.MatchReader(r); found || !errors.Is(r.err(), ErrStopped) || len(s)-len(r.s) >= r.every {
		t.Errorf("%d characters were read, and then %v", len(s)-len(r.s), r.err())
	}
}

// TestStoppablePattern compares cancelable searches with package regexp.
func TestStoppablePattern(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pieces := []string{
		"a", "b", "ä", ".", "^", "$", `\b`, `\B`, "(a|b)", "(a*)", "b+?", "x?", "(?m:^)", "(?m:$)", `\z`, "(?i:A)",
		"ab", "[^a]", "|",
	}
	letters := []string{"a", "b", "ab", "ä", "\n", " ", "\xff", "x", "A"}
	some := func(from []string, n int) string {
		var b strings.Builder
		for range r.IntN(n) {
			b.WriteString(from[r.IntN(len(from))])
		}
		return b.String()
	}
	for range 20000 {
		expr, s := some(pieces, 6), some(letters, 12)
		if _, err := regexp.Compile(expr); err != nil {
			continue
		}
		p, err := (&kernelCall{mem: memory.DefaultAllocator}).compilePattern(expr, "")
		if err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprint(p.re.FindAllStringSubmatchIndex(s, -1))
		// Cover both the io.RuneReader path and the path that finds one match at a time.
		for _, size := range []int{1 << 40, quickWork / 20} {
			p.size = size
			var got [][]int
			if err := p.each(nil, []byte(s), func(at []int) error {
				got = append(got, slices.Clone(at))
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			if fmt.Sprint(got) != want {
				t.Fatalf("%q in %q: %v, want %v", expr, s, got, want)
			}
			found, err := p.match(nil, []byte(s))
			if err != nil || found != p.re.MatchString(s) {
				t.Fatalf("%q matches %q: %v, %v", expr, s, found, err)
			}
		}
	}
}
