package functions

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/match"
)

// A pattern is a compiled regular expression whose searches can be canceled.
//
// A search with package regexp cannot be interrupted, and takes time proportional to the input
// length times the pattern size, which can be hours. Short searches therefore run directly, while
// long ones read the input through a reader that returns EOF when the query is canceled.
type pattern struct {
	re     *regexp.Regexp
	size   int // approximate number of instructions
	needle match.Needle
	sought []byte         // needle.Text as bytes, used as a prefilter
	lines  lineMatcher    // fast matcher for strings without newlines
	groups groupFinder    // fast search for capture groups
	later  *regexp.Regexp // finds the first match after the first character; compiled lazily
}

const (
	// quickWork is the maximum number of steps in a search that cannot be interrupted. That many
	// steps take tens of milliseconds.
	quickWork = 1 << 21
	// stepBytes is the approximate memory per instruction for compilation and search.
	stepBytes = 200
)

// parsePattern parses a regular expression with DuckDB's options: i and c for case sensitivity, s
// to let a dot match a newline, m, n and p for multiline mode, and l for a literal pattern. The g
// option is handled by regexp_replace.
func parsePattern(expr, options string) (used string, tree *syntax.Regexp, err error) {
	flags := ""
	for _, o := range options {
		switch o {
		case 'i':
			flags += "i"
		case 's':
			flags += "s"
		case 'm', 'n', 'p':
			flags += "m"
		case 'l':
			expr = regexp.QuoteMeta(expr)
		case 'c', 'g', ' ':
		default:
			return "", nil, fmt.Errorf("invalid regular expression option '%c': use c, g, i, l, m or s", o)
		}
	}
	if strings.Contains(expr, `\y`) && !strings.Contains(expr, `\Q`) { // PostgreSQL's word boundary
		expr = strings.NewReplacer(`\\`, `\\`, `\y`, `\b`).Replace(expr)
	}
	if flags != "" {
		expr = "(?" + flags + ")" + expr
	}
	if tree, err = syntax.Parse(expr, syntax.Perl); err != nil {
		if bad := (*syntax.Error)(nil); errors.As(err, &bad) {
			err = fmt.Errorf("%s: `%s`", bad.Code, bad.Expr)
		}
		return "", nil, fmt.Errorf("invalid regular expression: %w", err)
	}
	return expr, tree, nil
}

// compilePattern compiles a regular expression after requesting the memory for it.
func (c *kernelCall) compilePattern(expr, options string) (*pattern, error) {
	used, tree, err := parsePattern(expr, options)
	if err != nil {
		return nil, err
	}
	size := estimateInstructions(tree)
	if err := c.requestMemory(size * stepBytes); err != nil {
		return nil, err
	}
	re, err := regexp.Compile(used)
	if err != nil {
		return nil, fmt.Errorf("invalid regular expression: %w", err)
	}
	tree = tree.Simplify()
	needle := match.NeedleOf(tree)
	return &pattern{
		re: re, size: size, needle: needle, sought: []byte(needle.Text), lines: lineMatcher{tree: tree},
	}, nil
}

// estimateInstructions estimates the size of the compiled pattern, with counted repetitions
// expanded.
func estimateInstructions(re *syntax.Regexp) int {
	n := max(1, len(re.Rune))
	if re.Op == syntax.OpCharClass {
		n = 1
	}
	for _, sub := range re.Sub {
		n += 1 + estimateInstructions(sub)
	}
	if re.Op == syntax.OpRepeat {
		n *= max(1, re.Min, re.Max)
	}
	return n
}

// match reports whether s contains a match.
func (p *pattern) match(env *Env, s []byte) (bool, error) {
	if p.needle.Text != "" {
		at := bytes.Index(s, p.sought)
		if at < 0 || p.needle.All {
			return at >= 0, nil
		}
		s = s[p.earliest(0, at):]
	}
	if p.lines.ready(p) && bytes.IndexByte(s, '\n') < 0 {
		// package regexp treats an invalid UTF-8 byte as a character
		if found := p.lines.Match(s); found && p.lines.exact || !found && utf8.Valid(s) {
			return found, nil
		}
	}
	if p.size*len(s) <= quickWork {
		return p.re.Match(s), nil
	}
	r := newStoppable(env, p, s)
	found := p.re.MatchReader(r)
	return found, r.err()
}

// earliest returns the offset at which to start searching, given a lower bound (from) and the
// offset of the needle's first occurrence (at). The result is either the lower bound or an offset
// strictly before any possible match, so the search can safely treat it as the start of the input.
func (p *pattern) earliest(from, at int) int {
	if p.needle.Before < 0 {
		return from
	}
	return max(from, at-p.needle.Before-1)
}

// find returns the first match in s that starts at or after the given offset, or nil. The result
// has the format of FindSubmatchIndex, and is valid until the next search.
func (p *pattern) find(env *Env, s []byte, from int) ([]int, error) {
	start := from
	if p.needle.Text != "" {
		at := bytes.Index(s[from:], p.sought)
		if at < 0 {
			return nil, nil
		}
		start = p.earliest(from, from+at)
	}
	if start > from || from == 0 {
		at, err := p.search(env, p.re, s[start:])
		return shiftMatch(at, start), err
	}
	if p.later == nil {
		later, err := regexp.Compile(`\A(?s:.)(?s:.*?)(` + p.re.String() + `)`)
		if err != nil {
			return nil, err
		}
		p.later = later
	}
	_, size := utf8.DecodeLastRune(s[:from]) // ^ and \b depend on the preceding character
	from -= size
	at, err := p.search(env, p.later, s[from:])
	if at == nil || err != nil {
		return nil, err
	}
	return shiftMatch(at[2:], from), nil
}

// shiftMatch adds an offset to the indexes of a match.
func shiftMatch(at []int, offset int) []int {
	for i := range at {
		if at[i] >= 0 {
			at[i] += offset
		}
	}
	return at
}

func (p *pattern) search(env *Env, re *regexp.Regexp, s []byte) ([]int, error) {
	if p.size*len(s) <= quickWork {
		if re == p.re {
			if at, ok := p.groups.find(p, s); ok {
				return at, nil
			}
		}
		return re.FindSubmatchIndex(s), nil
	}
	r := newStoppable(env, p, s)
	at := re.FindReaderSubmatchIndex(r)
	return at, r.err()
}

// each calls f for each match that FindAllSubmatchIndex would return, and stops if f returns an
// error.
func (p *pattern) each(env *Env, s []byte, f func(at []int) error) error {
	if !bytes.Contains(s, p.sought) {
		return nil
	}
	if p.size*len(s)*len(s) <= 32*quickWork { // in the worst case, every search reads to the end of s
		for _, at := range p.re.FindAllSubmatchIndex(s, -1) {
			if err := f(at); err != nil {
				return err
			}
		}
		return nil
	}
	last := -1 // end of the previous match
	for from := 0; from <= len(s); {
		if env.IsStopped() {
			return ErrStopped
		}
		at, err := p.find(env, s, from)
		if at == nil || err != nil {
			return err
		}
		if at[1] > from {
			from = at[1]
		} else { // an empty match
			_, size := utf8.DecodeRune(s[from:])
			from += max(size, 1)
		}
		if at[0] < at[1] || at[0] != last { // ignore an empty match directly after another match
			if err := f(at); err != nil {
				return err
			}
		}
		last = at[1]
	}
	return nil
}

// A stoppableReader reads a string and returns EOF early if the query is canceled.
type stoppableReader struct {
	env      *Env
	s        []byte
	every    int // number of characters between cancellation checks
	left     int
	finished bool // the query was canceled before the end of the string
}

func newStoppable(env *Env, p *pattern, s []byte) *stoppableReader {
	every := max(1, quickWork/16/p.size)
	return &stoppableReader{env: env, s: s, every: every, left: every}
}

func (r *stoppableReader) err() error {
	if r.finished {
		return ErrStopped
	}
	return nil
}

// ReadRune implements io.RuneReader.
func (r *stoppableReader) ReadRune() (rune, int, error) {
	if r.left--; r.left <= 0 {
		r.left, r.finished = r.every, r.finished || r.env.IsStopped()
	}
	if len(r.s) == 0 || r.finished {
		return 0, 0, io.EOF
	}
	c, size := utf8.DecodeRune(r.s)
	r.s = r.s[size:]
	return c, size, nil
}

// A lineMatcher holds the DFA for a pattern. The DFA is ten times faster than package regexp but
// uses more memory. It is built after the pattern has been used for many rows, and is discarded if
// its state cache overflows too often.
type lineMatcher struct {
	*match.Automaton
	tree  *syntax.Regexp
	asked int
	exact bool // the DFA has no false positives
}

const (
	rowsBeforeLines = 64
	maxLineStates   = 1024 // each state uses 1 KB
	maxCompiledSize = 1000 // measured in instructions; larger patterns have too many states
	maxRebuilds     = 8
)

// ready records one use of the pattern and reports whether the DFA is available.
func (l *lineMatcher) ready(p *pattern) bool {
	l.asked++
	switch {
	case l.Automaton != nil && l.Rebuilds() > maxRebuilds:
		l.Automaton = nil
		return false
	case l.asked == rowsBeforeLines && p.size < maxCompiledSize:
		if prog, err := syntax.Compile(l.tree); err == nil {
			l.Automaton, l.exact = match.New(prog, maxLineStates), match.IsExact(prog)
		}
	}
	return l.Automaton != nil
}

// A groupFinder holds the backtracker for a pattern. The backtracker is built after the pattern has
// been used for many rows, and is discarded if it abandons most searches.
type groupFinder struct {
	*match.Backtracker
	asked, abandoned int
}

// find is like FindSubmatchIndex. The ok result is false if the caller must use package regexp.
func (g *groupFinder) find(p *pattern, s []byte) (at []int, ok bool) {
	if g.asked++; g.asked == rowsBeforeLines && p.size < maxCompiledSize {
		if prog, err := syntax.Compile(p.lines.tree); err == nil {
			g.Backtracker = match.NewBacktracker(prog, p.re.NumSubexp())
		}
	}
	if g.Backtracker == nil {
		return nil, false
	}
	if at, ok = g.Find(s); !ok {
		if g.abandoned++; g.abandoned > g.asked/2 {
			g.Backtracker = nil
		}
	}
	return at, ok
}
