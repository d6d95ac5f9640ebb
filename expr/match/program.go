package match

import (
	"fmt"
	"regexp/syntax"
	"unicode"
	"unicode/utf8"
)

// A program is an NFA over bytes. A multibyte character is a path of several edges.
type program struct {
	nodes []node
	start int32
}

// A node is an NFA state. Its "free" field holds the epsilon transitions, and its edges field holds
// the byte transitions.
type node struct {
	edges   []edge
	free    []int32
	matches bool
	atBegin bool // the epsilon transitions apply only at the start of a line
	atEnd   bool // the epsilon transitions apply only at the end of a line
}

type edge struct {
	low, high byte
	to        int32
}

// bytesOf converts a program over runes to an NFA over bytes. The NFA ignores word boundaries, so
// it may match more than the original.
func bytesOf(prog *syntax.Prog) *program {
	p := &program{nodes: make([]node, len(prog.Inst)), start: int32(prog.Start)}
	shared := map[string]int32{}
	for i, inst := range prog.Inst {
		n := node{}
		out := int32(inst.Out)
		switch inst.Op {
		case syntax.InstMatch:
			n.matches = true
		case syntax.InstAlt, syntax.InstAltMatch:
			n.free = []int32{out, int32(inst.Arg)}
		case syntax.InstNop, syntax.InstCapture:
			n.free = []int32{out}
		case syntax.InstEmptyWidth:
			op := syntax.EmptyOp(inst.Arg)
			n.free, n.atBegin, n.atEnd = []int32{out}, op&syntax.EmptyBeginText != 0, op&syntax.EmptyEndText != 0
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			var paths [][]edge
			for _, r := range ranges(&inst) {
				paths = encodings(paths, r[0], r[1])
			}
			n.edges = p.addPaths(paths, out, shared)
		}
		p.nodes[i] = n
	}
	return p
}

// ranges returns the ranges of characters that an instruction accepts.
func ranges(inst *syntax.Inst) [][2]rune {
	if inst.Op == syntax.InstRuneAny || inst.Op == syntax.InstRuneAnyNotNL {
		return [][2]rune{{0, unicode.MaxRune}}
	}
	if len(inst.Rune) == 1 {
		out := [][2]rune{{inst.Rune[0], inst.Rune[0]}}
		if syntax.Flags(inst.Arg)&syntax.FoldCase != 0 {
			for r := unicode.SimpleFold(inst.Rune[0]); r != inst.Rune[0]; r = unicode.SimpleFold(r) {
				out = append(out, [2]rune{r, r})
			}
		}
		return out
	}
	var out [][2]rune
	for i := 0; i+1 < len(inst.Rune); i += 2 {
		out = append(out, [2]rune{inst.Rune[i], inst.Rune[i+1]})
	}
	return out
}

// encodings computes the UTF-8 byte ranges that encode the characters in [low, high], and appends
// them to paths.
func encodings(paths [][]edge, low, high rune) [][]edge {
	if low > high {
		return paths
	}
	for _, end := range []rune{0x7F, 0x7FF, 0xD7FF, 0xFFFF} {
		if low <= end && high > end {
			return encodings(encodings(paths, low, end), end+1, high)
		}
	}
	if low >= 0xD800 && low <= 0xDFFF { // skip surrogates
		return encodings(paths, 0xE000, high)
	}
	size := utf8.RuneLen(low)
	for i := 1; i < size; i++ { // split the range until every byte after the first differing byte can take any value
		rest := rune(1)<<(6*i) - 1
		if low&^rest == high&^rest {
			continue
		}
		if low&rest != 0 {
			return encodings(encodings(paths, low, low|rest), (low|rest)+1, high)
		}
		if high&rest != rest {
			return encodings(encodings(paths, low, high&^rest-1), high&^rest, high)
		}
	}
	var from, to [utf8.UTFMax]byte
	utf8.EncodeRune(from[:], low)
	utf8.EncodeRune(to[:], high)
	path := make([]edge, size)
	for i := range path {
		path[i] = edge{low: from[i], high: to[i]}
	}
	return append(paths, path)
}

// addPaths returns the first edges of the given paths and creates nodes for the remaining edges.
// Identical suffixes that lead to the same node are shared.
func (p *program) addPaths(paths [][]edge, to int32, shared map[string]int32) []edge {
	var out []edge
	for i := 0; i < len(paths); {
		first := paths[i][0]
		var rests [][]edge
		for ; i < len(paths) && paths[i][0] == first; i++ {
			if len(paths[i]) > 1 {
				rests = append(rests, paths[i][1:])
			}
		}
		first.to = to
		if len(rests) > 0 {
			key := fmt.Sprint(to, rests)
			next, known := shared[key]
			if !known {
				edges := p.addPaths(rests, to, shared)
				next = int32(len(p.nodes))
				p.nodes = append(p.nodes, node{edges: edges})
				shared[key] = next
			}
			first.to = next
		}
		out = append(out, first)
	}
	return out
}
