// Package match speeds up pattern matching in two ways: by extracting a substring that every match
// must contain, and with a lazily built DFA.
package match

import (
	"bytes"
	"encoding/binary"
	"regexp/syntax"
	"slices"
)

// An Automaton is a DFA that finds the lines that match a pattern, using one table lookup per byte.
// States are built when they are first reached. A state is represented by the table offset of its
// 256 transitions. An Automaton is not safe for concurrent use.
type Automaton struct {
	p     *program
	next  []uint32 // transition table, indexed by state|byte
	sets  [][]int32
	known map[string]uint32
	start uint32
	made  int      // number of times the state cache has been initialized
	seen  []uint32 // for each node, the last round in which it was added to a set
	round uint32
	most  int // the cache is cleared at this many states (1 KB each)
}

// These states are reserved. matchedState means that the current line has matched. A newline then
// leads to countedState, which behaves like the start state.
const (
	unknownState uint32 = 0
	matchedState uint32 = 1 << 8
	countedState uint32 = 2 << 8
)

// New returns an automaton for prog. Its table is limited to roughly the given number of kilobytes.
// The automaton ignores word boundary and multiline assertions, so it has no false negatives but
// may have false positives. See IsExact.
func New(prog *syntax.Prog, kilobytes int) *Automaton {
	p := bytesOf(prog)
	a := &Automaton{p: p, seen: make([]uint32, len(p.nodes)), most: kilobytes}
	a.clear()
	return a
}

func (a *Automaton) clear() {
	a.made++
	a.next = make([]uint32, countedState+256)
	a.sets = make([][]int32, 3)
	a.known = map[string]uint32{}
	a.round++
	a.start = a.stateOf(a.add(nil, a.p.start, true, false))
	a.sets[countedState>>8] = a.sets[a.start>>8]
	clear(a.known) // keep the start state distinct from mid-line states with the same nodes
	for b := range uint32(256) {
		a.next[matchedState|b] = matchedState
	}
	a.next[matchedState|'\n'] = countedState
}

// add adds node n and its epsilon closure to the set.
func (a *Automaton) add(set []int32, n int32, begin, end bool) []int32 {
	if a.seen[n] == a.round {
		return set
	}
	a.seen[n] = a.round
	of := &a.p.nodes[n]
	if len(of.edges) > 0 || of.matches || of.atEnd && !end {
		set = append(set, n)
	}
	if of.atBegin && !begin || of.atEnd && !end {
		return set
	}
	for _, next := range of.free {
		set = a.add(set, next, begin, end)
	}
	return set
}

// stateOf returns the state for a set of nodes.
func (a *Automaton) stateOf(set []int32) uint32 {
	slices.Sort(set)
	key := make([]byte, 0, 4*len(set))
	for _, n := range set {
		key = binary.LittleEndian.AppendUint32(key, uint32(n))
	}
	s, ok := a.known[string(key)]
	if !ok {
		s = uint32(len(a.sets)) << 8
		a.sets = append(a.sets, set)
		a.next = append(a.next, make([]uint32, 256)...)
		a.known[string(key)] = s
	}
	return s
}

// matches reports whether the set contains an accepting node.
func (a *Automaton) matches(set []int32) bool {
	return slices.ContainsFunc(set, func(n int32) bool { return a.p.nodes[n].matches })
}

// computeNextState computes and caches the transition from a state on byte b. A newline leads to
// the start of the next line.
func (a *Automaton) computeNextState(from uint32, b byte) uint32 {
	set := a.sets[from>>8]
	found := a.matches(set)
	a.round++
	if b == '\n' {
		for _, n := range set {
			found = found || a.matches(a.add(nil, n, from == a.start || from == countedState, true))
		}
		if found {
			return a.addTransition(from, b, countedState)
		}
		return a.addTransition(from, b, a.start)
	}
	if found {
		return a.addTransition(from, b, matchedState)
	}
	var to []int32
	for _, n := range set {
		for _, e := range a.p.nodes[n].edges {
			if e.low <= b && b <= e.high {
				to = a.add(to, e.to, false, false)
			}
		}
	}
	to = a.add(to, a.p.start, false, false) // a match may start at any position
	if a.matches(to) {
		return a.addTransition(from, b, matchedState)
	}
	if len(a.sets) > a.most {
		a.clear()
		return a.stateOf(to)
	}
	return a.addTransition(from, b, a.stateOf(to))
}

func (a *Automaton) addTransition(from uint32, b byte, to uint32) uint32 {
	a.next[from|uint32(b)] = to
	return to
}

// IsExact reports whether the automaton for prog has no false positives.
func IsExact(prog *syntax.Prog) bool {
	return !slices.ContainsFunc(prog.Inst, func(inst syntax.Inst) bool {
		return inst.Op == syntax.InstEmptyWidth &&
			syntax.EmptyOp(inst.Arg)&^(syntax.EmptyBeginText|syntax.EmptyEndText) != 0
	})
}

// Match reports whether the text, which must not contain newlines, matches the pattern.
func (a *Automaton) Match(text []byte) bool {
	s, at := a.Run(a.start, text)
	return at >= 0 || a.nextState(s, '\n') == countedState
}

// Rebuilds returns the number of times the state cache has overflowed and been cleared.
func (a *Automaton) Rebuilds() int { return a.made - 1 }

// Start returns the state for the start of a line.
func (a *Automaton) Start() uint32 { return a.start }

// Run scans text starting in state s. It stops at the first byte that completes a match, which may
// be a newline, and returns that byte's index as n. If no line matches, n is -1.
func (a *Automaton) Run(s uint32, text []byte) (state uint32, n int) {
	next := a.next
	for i, b := range text {
		to := next[s|uint32(b)]
		if to <= countedState {
			if to == unknownState {
				to = a.computeNextState(s, b)
				next = a.next
			}
			if to == matchedState || to == countedState {
				return a.start, i
			}
		}
		s = to
	}
	return s, -1
}

// Count returns the number of matching lines in text. Each transition depends on the previous one,
// so Count interleaves the scans of four parts of the text to keep the CPU busy.
func (a *Automaton) Count(text []byte) int {
	var parts [4][]byte
	for i := range parts {
		size := len(text) / (len(parts) - i)
		size += bytes.IndexByte(text[size:], '\n') + 1 // extend the part through the next newline, if any
		parts[i], text = text[:size], text[size:]
	}
	common := min(len(parts[0]), len(parts[1]), len(parts[2]), len(parts[3]))
	p0, p1, p2, p3 := parts[0][:common], parts[1][:common], parts[2][:common], parts[3][:common]
	made, next, n := a.made, a.next, 0
	s0, s1, s2, s3 := a.start, a.start, a.start, a.start
	for i := range p0 {
		t0, t1, t2, t3 := next[s0|uint32(p0[i])], next[s1|uint32(p1[i])], next[s2|uint32(p2[i])], next[s3|uint32(p3[i])]
		if t0 == unknownState || t1 == unknownState || t2 == unknownState || t3 == unknownState {
			at := [4]uint32{s0, s1, s2, s3}
			for k := range at {
				at[k] = a.nextState(at[k], parts[k][i])
				if a.made != made {
					return a.countEach(parts)
				}
			}
			t0, t1, t2, t3, next = at[0], at[1], at[2], at[3], a.next
		}
		s0, s1, s2, s3 = t0, t1, t2, t3
		if s0 == countedState {
			n++
		}
		if s1 == countedState {
			n++
		}
		if s2 == countedState {
			n++
		}
		if s3 == countedState {
			n++
		}
	}
	for i, s := range [4]uint32{s0, s1, s2, s3} {
		n += a.countOne(s, parts[i][common:])
		if a.made != made {
			return a.countEach(parts)
		}
	}
	return n
}

// countEach scans the parts sequentially. It is the fallback for when the state cache overflows,
// which invalidates the states of interleaved scans.
func (a *Automaton) countEach(parts [4][]byte) int {
	n := 0
	for _, p := range parts {
		n += a.countOne(a.start, p)
	}
	return n
}

func (a *Automaton) nextState(s uint32, b byte) uint32 {
	if to := a.next[s|uint32(b)]; to != unknownState {
		return to
	}
	return a.computeNextState(s, b)
}

// countOne returns the number of matching lines in text, starting in state s.
func (a *Automaton) countOne(s uint32, text []byte) int {
	n := 0
	for _, b := range text {
		if s = a.nextState(s, b); s == countedState {
			n++
		}
	}
	return n
}
