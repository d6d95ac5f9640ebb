package grep

import (
	"regexp/syntax"
	"unicode"
	"unicode/utf8"
)

// A spanFinder finds the positions of matches in a line by simulating the NFA, including word
// boundary conditions. It is about fifty times slower than the automaton.
type spanFinder struct {
	r         *Regexp
	now, then threads
}

// threads is the set of active instructions. Each records the earliest start offset of a match that
// reaches it, and the list is ordered by that offset.
type threads struct {
	list  []thread
	round []uint32 // for each instruction, the last round in which it was added
	at    uint32
}

type thread struct {
	pc    uint32
	begin int
}

func newSpans(r *Regexp) *spanFinder {
	n := len(r.prog.Inst)
	return &spanFinder{r: r, now: threads{round: make([]uint32, n)}, then: threads{round: make([]uint32, n)}}
}

// isWord reports whether r is a word character.
func isWord(r rune) bool {
	return r == '_' || r >= '0' && r <= '9' || unicode.IsLetter(r) || r > 0x7F && unicode.IsDigit(r)
}

// wordBefore reports whether the character before the given offset is a word character. The
// "broken" argument specifies whether an invalid UTF-8 byte counts as a word character. GNU grep
// counts it as one for word assertions in the pattern, but not for -w.
func wordBefore(line []byte, at int, broken bool) bool {
	r, size := utf8.DecodeLastRune(line[:at])
	return isWord(r) || broken && r == utf8.RuneError && size == 1
}

func wordAt(line []byte, at int, broken bool) bool {
	r, size := utf8.DecodeRune(line[at:])
	return isWord(r) || broken && r == utf8.RuneError && size == 1
}

// find returns the leftmost-longest match that starts at or after the given offset.
func (s *spanFinder) find(line []byte, from int) (begin, end int, ok bool) {
	s.now.reset()
	for at := from; ; {
		if !ok && !(s.r.words && wordBefore(line, at, false)) {
			s.add(&s.now, uint32(s.r.prog.Start), at, line, at)
		}
		if len(s.now.list) == 0 && ok {
			return begin, end, true
		}
		r, size := rune(-1), 1
		if at < len(line) {
			if got, n := utf8.DecodeRune(line[at:]); got != utf8.RuneError || n > 1 {
				r, size = got, n
			}
		}
		s.then.reset()
		for _, t := range s.now.list {
			if ok && t.begin > begin {
				break
			}
			inst := &s.r.prog.Inst[t.pc]
			if inst.Op == syntax.InstMatch {
				if !(s.r.words && wordAt(line, at, false)) {
					begin, end, ok = t.begin, at, true
				}
				continue
			}
			if r >= 0 && (inst.Op == syntax.InstRuneAny || inst.MatchRune(r)) {
				s.add(&s.then, inst.Out, t.begin, line, at+size)
			}
		}
		if at >= len(line) {
			return begin, end, ok
		}
		at += size
		s.now, s.then = s.then, s.now
	}
}

func (t *threads) reset() {
	t.list = t.list[:0]
	t.at++
}

// add adds instruction pc and its epsilon closure to the thread list.
func (s *spanFinder) add(to *threads, pc uint32, begin int, line []byte, at int) {
	if to.round[pc] == to.at {
		return
	}
	to.round[pc] = to.at
	inst := &s.r.prog.Inst[pc]
	switch inst.Op {
	case syntax.InstAlt, syntax.InstAltMatch:
		s.add(to, inst.Out, begin, line, at)
		s.add(to, inst.Arg, begin, line, at)
	case syntax.InstNop, syntax.InstCapture:
		s.add(to, inst.Out, begin, line, at)
	case syntax.InstEmptyWidth:
		if isConditionMet(syntax.EmptyOp(inst.Arg), line, at) {
			s.add(to, inst.Out, begin, line, at)
		}
	case syntax.InstFail:
	default:
		to.list = append(to.list, thread{pc, begin})
	}
}

// isConditionMet reports whether the zero-width assertion op holds at the given offset.
func isConditionMet(op syntax.EmptyOp, line []byte, at int) bool {
	if op&syntax.EmptyBeginText != 0 && at > 0 || op&syntax.EmptyEndText != 0 && at < len(line) {
		return false
	}
	if op&^(syntax.EmptyBeginText|syntax.EmptyEndText) == 0 {
		return true
	}
	before, after := wordBefore(line, at, true), wordAt(line, at, true)
	return !(op&wordStart != 0 && (before || !after) || op&wordEnd != 0 && (!before || after) ||
		op&syntax.EmptyWordBoundary != 0 && before == after || op&syntax.EmptyNoWordBoundary != 0 && before != after)
}
