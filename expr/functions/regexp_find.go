package functions

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"regexp/syntax"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/match"
)

// pattern is a regular expression that is ready to search, and can be stopped while it does. Over a long text, or with a large pattern, a
// search of package regexp may take hours, and cannot be interrupted. Its work grows with the length of the text times the size of the pattern. A short
// search is done at once; a longer one reads the text through a reader that ends when the query does.
type pattern struct {
	re     *regexp.Regexp
	size   int // about how many instructions it has
	needle match.Needle
	sought []byte         // the needle's text, which is looked for first
	lines  lineMatcher    // decides about texts without line ends
	later  *regexp.Regexp // finds the first match behind the first character; nil: not needed so far
}

const (
	// quickWork is how many steps a search may take that cannot be stopped: some hundredths of a second.
	quickWork = 1 << 21
	// stepBytes is about what an instruction takes, compiled, and in a search.
	stepBytes = 200
)

// parsePattern is the syntax of a regular expression under DuckDB's options: i and c for case, s for a dot that matches a newline, m and n for
// lines, l for literal text; g is for regexp_replace to see.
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
		case 'c', 'g':
		default:
			return "", nil, fmt.Errorf("'%c' is no option of a regular expression: c, g, i, l, m and s are", o)
		}
	}
	if flags != "" {
		expr = "(?" + flags + ")" + expr
	}
	if tree, err = syntax.Parse(expr, syntax.Perl); err != nil {
		if bad := (*syntax.Error)(nil); errors.As(err, &bad) {
			err = fmt.Errorf("%s: `%s`", bad.Code, bad.Expr)
		}
		return "", nil, fmt.Errorf("bad regular expression: %w", err)
	}
	return expr, tree, nil
}

// compilePattern makes a pattern, for whose memory it asks the kernel's purse.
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
		return nil, fmt.Errorf("bad regular expression: %w", err)
	}
	tree = tree.Simplify()
	needle := match.NeedleOf(tree)
	return &pattern{re: re, size: size, needle: needle, sought: []byte(needle.Text), lines: lineMatcher{tree: tree}}, nil
}

// estimateInstructions counts a repeated part of a pattern as often as it is repeated.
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

// match reports whether s has a match.
func (p *pattern) match(env *Env, s []byte) (bool, error) {
	if p.needle.Text != "" {
		at := bytes.Index(s, p.sought)
		if at < 0 || p.needle.All {
			return at >= 0, nil
		}
		s = s[p.earliest(0, at):]
	}
	if p.lines.ready(p) && bytes.IndexByte(s, '\n') < 0 {
		if found := p.lines.Match(s); found && p.lines.exact || !found && utf8.Valid(s) { // to package regexp a byte that is no text is a character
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

// earliest returns from where on the text must be searched for a match that begins at from or behind it, if the needle is found at first. It is from, or
// a place before which no match begins, and none begins at the place itself. So it does no harm that the search takes it for the beginning of the text.
func (p *pattern) earliest(from, at int) int {
	if p.needle.Before < 0 {
		return from
	}
	return max(from, at-p.needle.Before-1)
}

// find returns the first match of s that begins at from or behind it, as FindSubmatchIndex does, or nil.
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
	_, size := utf8.DecodeLastRune(s[:from]) // ^ and \b look at the character before
	from -= size
	at, err := p.search(env, p.later, s[from:])
	if at == nil || err != nil {
		return nil, err
	}
	return shiftMatch(at[2:], from), nil
}

// shiftMatch adds to the places of a match.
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
		return re.FindSubmatchIndex(s), nil
	}
	r := newStoppable(env, p, s)
	at := re.FindReaderSubmatchIndex(r)
	return at, r.err()
}

// each calls f with the matches that FindAllSubmatchIndex would give, until it returns an error.
func (p *pattern) each(env *Env, s []byte, f func(at []int) error) error {
	if !bytes.Contains(s, p.sought) {
		return nil
	}
	if p.size*len(s)*len(s) <= 32*quickWork { // each search may read to the end of the text, though few do
		for _, at := range p.re.FindAllSubmatchIndex(s, -1) {
			if err := f(at); err != nil {
				return err
			}
		}
		return nil
	}
	last := -1 // where the match before ended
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
		if at[0] < at[1] || at[0] != last { // an empty one right behind another does not count
			if err := f(at); err != nil {
				return err
			}
		}
		last = at[1]
	}
	return nil
}

// stoppableReader reads a text that ends early if the query does.
type stoppableReader struct {
	env      *Env
	s        []byte
	every    int // after how many characters it looks
	left     int
	finished bool // before its end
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

// lineMatcher is the automaton of a pattern, which takes a tenth of the time of package regexp and more memory. It is made once many rows have asked for the
// pattern, and given up where its states do not fit into memory.
type lineMatcher struct {
	*match.Automaton
	tree  *syntax.Regexp
	asked int
	exact bool // what it matches does match the pattern
}

const (
	rowsBeforeLines = 64
	maxLineStates   = 1024 // kilobytes
	maxCompiledSize = 1000 // instructions of a pattern: larger ones have more states than fit
	maxRebuilds     = 8
)

// ready reports whether there is an automaton.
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
