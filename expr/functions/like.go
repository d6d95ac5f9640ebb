package functions

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// A likeMatcher is a compiled LIKE pattern. Matching does not recurse and usually takes linear
// time. For a pattern with many % wildcards, the worst case is proportional to the length of the
// string times the length of the pattern.
type likeMatcher struct {
	kind  likeKind
	lit   []byte   // the literal, if the pattern has only one
	parts [][]byte // the literals, for likeParts
	items []likeItem
	fold  bool
}

type likeKind uint8

const (
	likeExact    likeKind = iota // abc
	likePrefix                   // abc%
	likeSuffix                   // %abc
	likeContains                 // %abc%
	likeParts                    // abc%def%ghi: several literals separated by %
	likeGeneral
)

// A likeItem is one element of a general pattern: the % wildcard, the _ wildcard, or the literal
// character r.
type likeItem struct {
	any, one bool
	r        rune
}

// compileLike compiles a LIKE pattern. The escape character is negative if there is none.
func compileLike(pattern string, escape rune, fold bool) *likeMatcher {
	m := &likeMatcher{fold: fold}
	simple, percents := true, 0
	var lit []byte
	starts := []int{0} // offsets in lit of the literals between % wildcards
	for i := 0; i < len(pattern); {
		r, size := utf8.DecodeRuneInString(pattern[i:])
		raw := pattern[i : i+size]
		i += size
		if r == escape && i < len(pattern) {
			r, size = utf8.DecodeRuneInString(pattern[i:])
			raw = pattern[i : i+size]
			i += size
		} else if r == '%' {
			if n := len(m.items); n == 0 || !m.items[n-1].any {
				m.items = append(m.items, likeItem{any: true})
				starts = append(starts, len(lit))
				percents++
			}
			continue
		} else if r == '_' {
			simple = false
			m.items = append(m.items, likeItem{one: true})
			continue
		}
		if r == utf8.RuneError && size == 1 {
			r = 0x110000 + rune(raw[0]) // an invalid UTF-8 byte matches only itself
		} else if fold {
			r = foldRune(r)
		}
		lit = append(lit, raw...)
		m.items = append(m.items, likeItem{r: r})
	}
	m.kind = likeGeneral
	if !simple || fold {
		return m
	}
	n := len(m.items)
	switch {
	case percents == 0:
		m.kind = likeExact
	case percents == 1 && m.items[n-1].any:
		m.kind = likePrefix
	case percents == 1 && m.items[0].any:
		m.kind = likeSuffix
	case percents == 2 && m.items[0].any && m.items[n-1].any:
		m.kind = likeContains
	default:
		m.kind = likeParts
		for i, from := range starts {
			to := len(lit)
			if i+1 < len(starts) {
				to = starts[i+1]
			}
			m.parts = append(m.parts, lit[from:to])
		}
	}
	m.lit = lit
	return m
}

// foldRune returns a canonical character for r under Unicode simple case folding.
func foldRune(r rune) rune {
	if r < utf8.RuneSelf {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}
	least := r
	for f := unicode.SimpleFold(r); f != r; f = unicode.SimpleFold(f) {
		least = min(least, f)
	}
	if 'A' <= least && least <= 'Z' {
		return least + 'a' - 'A'
	}
	return least
}

// match reports whether all of s matches the pattern. It returns false if the query is canceled.
func (m *likeMatcher) match(env *Env, s []byte) bool {
	switch m.kind {
	case likeExact:
		return bytes.Equal(s, m.lit)
	case likePrefix:
		return bytes.HasPrefix(s, m.lit)
	case likeSuffix:
		return bytes.HasSuffix(s, m.lit)
	case likeContains:
		return bytes.Contains(s, m.lit)
	case likeParts:
		return m.inParts(s)
	}
	return m.general(env, s)
}

// longestLiteral returns the longest substring that every match contains.
func (m *likeMatcher) longestLiteral() []byte {
	if m.kind != likeParts {
		return m.lit
	}
	return slices.MaxFunc(m.parts, func(a, b []byte) int { return len(a) - len(b) })
}

// inParts matches the literals in order, with the first and last anchored to the ends of s.
func (m *likeMatcher) inParts(s []byte) bool {
	first, last := m.parts[0], m.parts[len(m.parts)-1]
	if len(s) < len(first)+len(last) || !bytes.HasPrefix(s, first) || !bytes.HasSuffix(s, last) {
		return false
	}
	s = s[len(first) : len(s)-len(last)]
	for _, p := range m.parts[1 : len(m.parts)-1] {
		i := bytes.Index(s, p)
		if i < 0 {
			return false
		}
		s = s[i+len(p):]
	}
	return true
}

// general matches an arbitrary pattern. On a mismatch it backtracks only to the most recent %,
// which then consumes one more character.
func (m *likeMatcher) general(env *Env, s []byte) bool {
	i, p := 0, 0
	backText, backItem := -1, -1
	for steps := 1; i < len(s) || p < len(m.items); steps++ {
		if steps%quickWork == 0 && env.IsStopped() {
			return false
		}
		if p < len(m.items) {
			it := m.items[p]
			if it.any {
				if p == len(m.items)-1 {
					return true
				}
				backText, backItem = i, p
				p++
				continue
			}
			if i < len(s) {
				r, size := m.next(s[i:])
				if it.one || it.r == r {
					i, p = i+size, p+1
					continue
				}
			}
		}
		if backItem < 0 || backText >= len(s) {
			return false
		}
		_, size := m.next(s[backText:])
		backText += size
		i, p = backText, backItem+1
	}
	return true
}

func (m *likeMatcher) next(s []byte) (rune, int) {
	r, size := rune(s[0]), 1
	if r >= utf8.RuneSelf {
		if r, size = utf8.DecodeRune(s); r == utf8.RuneError && size == 1 {
			return 0x110000 + rune(s[0]), 1
		}
	}
	if m.fold {
		r = foldRune(r)
	}
	return r, size
}

// likeBytes is the approximate size of a compiled pattern per pattern character.
const likeBytes = 32

var errEscape = errors.New("ESCAPE must be a single character")

func likeEntry(name, description, example, result string, fold bool) *Entry {
	return newEntry(name, description, example, result).
		addOverload("STRING, STRING -> BOOL", likeKernel(fold)).
		addFailingOverload("STRING, STRING, STRING -> BOOL", likeKernel(fold))
}

// likeKernel builds the kernel for LIKE or ILIKE. It recompiles the pattern only when it differs
// from the previous row's. The optional third argument is the escape character.
func likeKernel(fold bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		if len(c.args) == 2 && c.args[1].IsConstant && !c.args[0].IsConstant {
			return likeConstant(c, fold)
		}
		r, pattern, mask := vec.Strings(c.args[0].Arr), textIn(c.args[1]), c.args[0].Mask()
		escape := func(int) string { return "" }
		if len(c.args) > 2 {
			escape = textIn(c.args[2])
		}
		return mapRows(c, boolOut(c), func(i int) (bool, error) {
			p, e := pattern(i), escape(i)
			if m := c.memo; m.like == nil || m.pattern != p || m.options != e {
				esc := rune(-1)
				if e != "" {
					var size int
					if esc, size = utf8.DecodeRuneInString(e); size != len(e) {
						return false, errEscape
					}
				}
				m.pattern, m.options = strings.Clone(p), strings.Clone(e)
				if err := c.requestMemory(likeBytes * len(p)); err != nil {
					return false, err
				}
				m.like = compileLike(m.pattern, esc, fold)
			}
			return c.memo.like.match(c.env, r.At(i&mask)), nil
		})
	}
}

// likeConstant is the fast path for a column and a constant pattern. The constant can still change
// between batches, because a CASE yields a constant when all rows take the same branch.
func likeConstant(c *kernelCall, fold bool) (arrow.Array, error) {
	if p, m := textIn(c.args[1])(0), c.memo; m.like == nil || m.pattern != p || m.options != "" {
		if err := c.requestMemory(likeBytes * len(p)); err != nil {
			return nil, err
		}
		m.pattern, m.options = strings.Clone(p), ""
		m.like = compileLike(m.pattern, -1, fold)
	}
	m, r := c.memo.like, vec.Strings(c.args[0].Arr)
	b := vec.NewBools(c.mem, c.n)
	c.nullsOf(&b.Nulls)
	bits := b.Bits()
	if m.kind == likeContains || m.kind == likeParts {
		for i := range r.RowsContaining(m.longestLiteral(), c.n, simd.Index) {
			if m.kind == likeContains || m.inParts(r.At(i)) {
				bits[i>>3] |= 1 << (i & 7)
			}
		}
		return b.Finish(), nil
	}
	for i := range c.n {
		if r.Valid(i) && m.match(c.env, r.At(i)) {
			bits[i>>3] |= 1 << (i & 7)
		}
	}
	return b.Finish(), nil
}
