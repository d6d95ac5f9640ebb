package match

import (
	"encoding/binary"
	"slices"

	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// A memo records the states in which the search has reached a Split instruction. There is no need
// to explore a state twice: either the search has already failed from that state, or it is in a
// loop that consumes no rows.
type memo struct {
	// If there are no observed terms, each state is stored as one bit. Starting at the base row,
	// every row has a fixed number of words, with one bit per Split instruction.
	bits  []uint64
	base  int32
	words int
	bitOf []int // indexed by instruction

	// observed lists the terms that make a condition depend on the variables assigned to earlier
	// rows.
	observed []int
	states   map[string]struct{}
	key      []byte
	bytes    int64
	// freeSteps is the number of steps that a match attempt takes before it starts recording states
	// in the map.
	freeSteps int64

	furthest int32 // the last row that has a state
}

// stateBytes is the overhead of an entry in memo.states.
const stateBytes = 56

// maxStatesCarriedOver limits the number of states that a match attempt inherits from earlier
// failed attempts.
const maxStatesCarriedOver = 1 << 17

func (m *memo) init(program rowpattern.Program) {
	m.bitOf = make([]int, len(program))
	splits := 0
	for pc, in := range program {
		if m.bitOf[pc] = splits; in.Op == rowpattern.Split {
			splits++
		}
	}
	m.words = (splits + 63) / 64
	// Most attempts end after a few steps, which is cheaper than hashing their states. However, a
	// loop that consumes no rows terminates only if every state is recorded.
	if !program.HasEmptyLoop() {
		m.freeSteps = 48
	}
}

// reset forgets all states. States recorded afterward must be at or after the given row.
func (m *memo) reset(row int32) {
	m.bits, m.base, m.furthest, m.bytes = m.bits[:0], row, none, 0
	if len(m.states) > 64 { // clearing a map takes time proportional to its capacity
		m.states = nil
	}
	clear(m.states)
}

// forgetMatch forgets the states that may have led to the match of rows [from, to). It keeps the
// states after the end of the match, because they have failed and would fail again.
func (m *memo) forgetMatch(from, to int32) {
	if len(m.observed) > 0 {
		m.reset(from)
		return
	}
	index := func(row int32) int { return min(len(m.bits), int(row-m.base)*m.words) }
	clear(m.bits[index(from):index(to+1)])
}

// visit records the state at the Split with the given index, and reports whether it is new.
func (s *search) visit(pc int) (isNew bool, err error) {
	m, row := &s.memo, s.next()
	m.furthest = max(m.furthest, row)
	if len(m.observed) == 0 {
		first := int(row-m.base) * m.words
		if have, need := len(m.bits), first+m.words; have < need {
			m.bits = slices.Grow(m.bits, need-have)[:need]
			clear(m.bits[have:])
		}
		word, bit := &m.bits[first+m.bitOf[pc]/64], uint64(1)<<(m.bitOf[pc]%64)
		isNew = *word&bit == 0
		*word |= bit
		return isNew, nil
	}
	if s.steps-s.firstStep < m.freeSteps {
		return true, nil
	}
	m.key = appendInt(appendInt(m.key[:0], int32(pc)), row)
	for _, i := range m.observed {
		if r := s.running[i]; r == nil {
			m.key = s.appendNavigationKey(m.key, &s.spec.Terms[i].Term)
		} else if m.key, err = r.appendKey(m.key); err != nil {
			return false, err
		}
	}
	s.steps += int64(len(m.key) / 64) // large offsets make long keys
	if _, seen := m.states[string(m.key)]; seen {
		return false, nil
	}
	if m.states == nil {
		m.states = map[string]struct{}{}
	}
	m.states[string(m.key)] = struct{}{}
	m.bytes += stateBytes + int64(len(m.key))
	return true, nil
}

func appendInt(key []byte, v int32) []byte { return binary.AppendVarint(key, int64(v)) }

// appendNavigationKey appends the navigation term's state to a memo key. The state includes
// everything that can affect the term's value as more rows are matched.
func (s *search) appendNavigationKey(key []byte, t *rowpattern.Term) []byte {
	rows := s.members[t.Set]
	count := min(len(rows), t.Offset+1)
	switch key = appendInt(key, int32(count)); {
	case !t.First:
		rows = rows[len(rows)-count:]
	case count > t.Offset:
		rows = rows[t.Offset:count]
	default:
		rows = nil
	}
	for _, row := range rows {
		if key = appendInt(key, row); t.Kind == rowpattern.Classifier {
			key = appendInt(key, s.variableAt(shift(row, t.Shift, s.from, s.to)))
		}
	}
	for back := 1; t.Kind == rowpattern.Classifier && back <= -t.Shift; back++ {
		key = appendInt(key, s.variableAt(s.next()-int32(back)))
	}
	return key
}
