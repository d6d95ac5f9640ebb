package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// A patternCompiler converts a row pattern to a program.
type patternCompiler struct {
	variables map[string]int // variable indexes, keyed by label
	program   rowpattern.Program
	visits    int // bounds the work for patterns that emit nothing, such as (){1000000}
}

func (c *patternCompiler) isTooLarge() bool {
	return len(c.program) > rowpattern.MaxInstructions || c.visits > 20*rowpattern.MaxInstructions
}

func (c *patternCompiler) emit(op rowpattern.Op, arg int) int {
	c.program = append(c.program, rowpattern.Instruction{Op: op, Arg: arg})
	return len(c.program) - 1
}

// compile appends the instructions for p. The "row" argument is the opcode to emit for consuming a
// row.
func (c *patternCompiler) compile(p *ast.Pattern, row rowpattern.Op) {
	if c.visits++; c.isTooLarge() {
		return
	}
	switch p.Kind {
	case ast.PatternVariable:
		c.emit(row, c.variables[patternLabel(p.Variable)])
	case ast.PatternStart:
		c.emit(rowpattern.AtStart, 0)
	case ast.PatternEnd:
		c.emit(rowpattern.AtEnd, 0)
	case ast.PatternExclusion:
		c.compile(p.Parts[0], rowpattern.Excluded)
	case ast.PatternAlternation:
		c.alternatives(len(p.Parts), func(i int) { c.compile(p.Parts[i], row) })
	case ast.PatternPermute:
		c.permutations(p.Parts, row)
	case ast.PatternRepeat:
		c.repeat(p, row)
	default:
		for _, part := range p.Parts {
			c.compile(part, row)
		}
	}
}

// alternatives emits n branches, of which earlier ones are preferred.
func (c *patternCompiler) alternatives(n int, branch func(int)) {
	var jumps []int
	for i := 0; i < n-1 && !c.isTooLarge(); i++ {
		split := c.emit(rowpattern.Split, len(c.program)+1)
		branch(i)
		jumps = append(jumps, c.emit(rowpattern.Jump, 0))
		c.program[split].Else = len(c.program)
	}
	branch(n - 1)
	for _, at := range jumps {
		c.program[at].Arg = len(c.program)
	}
}

// permutations emits every order of the parts as a separate alternative, in lexicographic order.
// Sharing their prefixes would change which match is preferred.
func (c *patternCompiler) permutations(parts []*ast.Pattern, row rowpattern.Op) {
	count := 1
	for i := range parts {
		if count *= i + 1; count > rowpattern.MaxInstructions {
			c.visits += 20 * rowpattern.MaxInstructions
			return
		}
	}
	c.alternatives(count, func(i int) {
		for left, block := slices.Clone(parts), count; len(left) > 0; i %= block {
			block /= len(left)
			c.compile(left[i/block], row)
			left = slices.Delete(left, i/block, i/block+1)
		}
	})
}

// repeat emits x{n,m} as n copies of x followed by nested optional copies. It emits x* as (x+)?,
// which keeps the preference order correct if x can be empty.
func (c *patternCompiler) repeat(p *ast.Pattern, row rowpattern.Op) {
	choose := func(at, more, done int) {
		if p.Reluctant {
			more, done = done, more
		}
		c.program[at].Arg, c.program[at].Else = more, done
	}
	copies := p.Max
	if p.Max < 0 {
		copies = max(1, p.Min)
	}
	var optional []int
	last := 0
	for i := 0; i < copies && !c.isTooLarge(); i++ {
		if i >= p.Min {
			optional = append(optional, c.emit(rowpattern.Split, 0))
		}
		last = len(c.program)
		c.compile(p.Parts[0], row)
	}
	if p.Max < 0 {
		at := c.emit(rowpattern.Split, 0)
		choose(at, last, at+1)
	}
	for _, at := range optional {
		choose(at, at+1, len(c.program))
	}
}
