package match

import (
	"bytes"
	"regexp/syntax"
	"unicode"
	"unicode/utf8"
)

// A Backtracker finds the leftmost match of a pattern with its capture groups, as package regexp
// does. It is several times faster, because it consumes literals and runs of a character class in
// one step, and does not record the states that it has visited. Without that record a search can
// take exponential time, so it gives up after a number of steps proportional to the input. It is
// not safe for concurrent use.
type Backtracker struct {
	steps    []step
	start    uint32
	anchored bool      // a match can only begin at the start of the input
	first    [256]bool // the bytes that a match can begin with
	isEmpty  bool      // a match may be empty, so it can begin anywhere

	groups []int
	stack  []alternative
	budget int
}

// A step is one instruction, possibly fused with other instructions.
type step struct {
	*syntax.Inst
	kind    stepKind
	next    uint32
	literal string
	class   *byteClass
}

type stepKind uint8

const (
	stepOther   stepKind = iota // an instruction without a fast path
	stepLiteral                 // a sequence of characters
	stepClass                   // one character of a class
	stepRun                     // as many characters of a class as possible
)

// A byteClass is a character class that, where possible, is tested using only a character's first
// byte.
type byteClass struct {
	inst   *syntax.Inst
	has    [256]bool // bytes above 0x7f are true only if the class has all non-ASCII characters
	except int       // the only byte that is not in the class, or -1
}

// An alternative is a point to resume from after a failure.
type alternative struct {
	step     uint32
	restores bool // an undo record: restore groups[step] to the value in the "at" field
	at       int
	least    int // the earliest position to which a run can backtrack from "at"
}

const (
	stepsPerByte    = 16
	maxAlternatives = 1024
	maxLiteralBytes = 32
)

// NewBacktracker returns a Backtracker for a program with the given number of capture groups.
func NewBacktracker(prog *syntax.Prog, groups int) *Backtracker {
	b := &Backtracker{
		steps: make([]step, len(prog.Inst)), start: uint32(prog.Start), groups: make([]int, 2*groups+2),
		anchored: prog.StartCond()&syntax.EmptyBeginText != 0,
	}
	for i := range prog.Inst {
		b.steps[i] = newStep(prog, uint32(i))
	}
	b.addFirstBytes(prog, b.start, make([]bool, len(prog.Inst)))
	return b
}

func consumesCharacter(in *syntax.Inst) bool {
	return in.Op == syntax.InstRune || in.Op == syntax.InstRune1 || in.Op == syntax.InstRuneAny ||
		in.Op == syntax.InstRuneAnyNotNL
}

// isLiteral reports whether an instruction matches exactly one byte sequence. An instruction for
// RuneError does not qualify, because it also matches invalid UTF-8.
func isLiteral(in *syntax.Inst) bool {
	return in.Op == syntax.InstRune1 && in.Rune[0] != utf8.RuneError && utf8.ValidRune(in.Rune[0])
}

func newStep(prog *syntax.Prog, pc uint32) step {
	in := &prog.Inst[pc]
	s := step{Inst: in, next: in.Out}
	switch body := &prog.Inst[in.Out]; {
	case isLiteral(in):
		s.kind = stepLiteral
		for s.next = pc; isLiteral(&prog.Inst[s.next]) && len(s.literal) < maxLiteralBytes; {
			s.literal += string(prog.Inst[s.next].Rune[0])
			s.next = prog.Inst[s.next].Out
		}
	case consumesCharacter(in):
		s.kind, s.class = stepClass, newByteClass(in)
	case in.Op == syntax.InstAlt && consumesCharacter(body) && body.Out == pc:
		s.kind, s.class, s.next = stepRun, newByteClass(body), in.Arg
	}
	return s
}

func newByteClass(in *syntax.Inst) *byteClass {
	c := &byteClass{inst: in, except: -1}
	n := len(in.Rune)
	hasRest := n >= 2 && in.Rune[n-2] <= utf8.RuneSelf && in.Rune[n-1] == unicode.MaxRune
	missing := 0
	for b := range c.has {
		if c.has[b] = b >= utf8.RuneSelf && hasRest || b < utf8.RuneSelf && in.MatchRune(rune(b)); !c.has[b] {
			c.except, missing = b, missing+1
		}
	}
	if missing != 1 {
		c.except = -1
	}
	return c
}

// width returns the length of the character at the start of s, or 0 if it is not in the class.
func (c *byteClass) width(s []byte) int {
	if len(s) == 0 || s[0] < utf8.RuneSelf && !c.has[s[0]] {
		return 0
	}
	r, n := utf8.DecodeRune(s)
	if c.has[s[0]] || c.inst.MatchRune(r) {
		return n
	}
	return 0
}

// span returns the length of the longest prefix of s whose characters are all in the class.
func (c *byteClass) span(s []byte) int {
	if c.except >= 0 {
		if at := bytes.IndexByte(s, byte(c.except)); at >= 0 {
			return at
		}
		return len(s)
	}
	for at := 0; ; {
		for at < len(s) && c.has[s[at]] {
			at++
		}
		n := c.width(s[at:])
		if n == 0 {
			return at
		}
		at += n
	}
}

func (b *Backtracker) addFirstBytes(prog *syntax.Prog, pc uint32, seen []bool) {
	if seen[pc] {
		return
	}
	seen[pc] = true
	switch in := &prog.Inst[pc]; {
	case consumesCharacter(in):
		for c := range b.first {
			b.first[c] = b.first[c] || c >= utf8.RuneSelf || in.MatchRune(rune(c))
		}
	case in.Op == syntax.InstMatch:
		b.isEmpty = true
	case in.Op == syntax.InstAlt || in.Op == syntax.InstAltMatch:
		b.addFirstBytes(prog, in.Out, seen)
		b.addFirstBytes(prog, in.Arg, seen)
	case in.Op != syntax.InstFail:
		b.addFirstBytes(prog, in.Out, seen)
	}
}

// Find returns the same result as FindSubmatchIndex in package regexp. The result is valid until
// the next call. ok is false if the search was abandoned.
func (b *Backtracker) Find(s []byte) (groups []int, ok bool) {
	b.budget = stepsPerByte*len(s) + 4*len(b.steps)
	for i := range b.groups {
		b.groups[i] = -1
	}
	for at := 0; ; {
		if b.isEmpty || at < len(s) && b.first[s[at]] {
			if end := b.matchAt(s, at); end >= 0 {
				b.groups[0], b.groups[1] = at, end
				return b.groups, true
			}
		}
		if b.anchored || at == len(s) || b.budget < 0 {
			return nil, b.budget >= 0
		}
		_, n := utf8.DecodeRune(s[at:])
		at += n
	}
}

// matchAt returns the end of the preferred match that begins at the given position. It returns -1
// if there is none or the budget is exhausted.
func (b *Backtracker) matchAt(s []byte, at int) (end int) {
	b.stack = b.stack[:0]
	for pc := b.start; ; {
		if b.budget--; b.budget < 0 || len(b.stack) > maxAlternatives {
			b.budget = -1
			return -1
		}
		st, matches := &b.steps[pc], true
		pc = st.next
		switch {
		case st.kind == stepLiteral:
			n := len(st.literal)
			matches = len(s)-at >= n && s[at] == st.literal[0] && (n == 1 || string(s[at:at+n]) == st.literal)
			at += n
		case st.kind == stepClass:
			n := st.class.width(s[at:])
			matches, at = n > 0, at+n
		case st.kind == stepRun:
			if n := st.class.span(s[at:]); n > 0 {
				b.stack = append(b.stack, alternative{step: pc, at: at + n, least: at})
				b.budget -= n / 4
				at += n
			}
		case st.Op == syntax.InstAlt || st.Op == syntax.InstAltMatch:
			b.stack = append(b.stack, alternative{step: st.Arg, at: at, least: at})
		case st.Op == syntax.InstCapture:
			b.stack = append(b.stack, alternative{step: st.Arg, restores: true, at: b.groups[st.Arg]})
			b.groups[st.Arg] = at
		case st.Op == syntax.InstEmptyWidth:
			matches = holdsAt(st.Inst, s, at)
		case st.Op == syntax.InstMatch:
			return at
		case st.Op == syntax.InstFail:
			matches = false
		}
		if !matches {
			if pc, at, matches = b.backtrack(s); !matches {
				return -1
			}
		}
	}
}

// holdsAt evaluates an assertion such as ^ or \b. Assertions distinguish only ASCII characters, so
// it is enough to examine single bytes.
func holdsAt(in *syntax.Inst, s []byte, at int) bool {
	before, after := rune(-1), rune(-1)
	if at > 0 {
		before = rune(s[at-1])
	}
	if at < len(s) {
		after = rune(s[at])
	}
	return in.MatchEmptyWidth(before, after)
}

// backtrack returns the most recent alternative that has not been tried.
func (b *Backtracker) backtrack(s []byte) (pc uint32, at int, ok bool) {
	for len(b.stack) > 0 {
		top := &b.stack[len(b.stack)-1]
		if top.restores {
			b.groups[top.step] = top.at
			b.stack = b.stack[:len(b.stack)-1]
			continue
		}
		if top.at > top.least {
			_, n := utf8.DecodeLastRune(s[top.least:top.at])
			top.at -= n
		}
		if top.at == top.least {
			b.stack = b.stack[:len(b.stack)-1]
		}
		return top.step, top.at, true
	}
	return 0, 0, false
}
