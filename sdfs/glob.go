package sdfs

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// MaxName is the maximum length of a file name in bytes.
const MaxName = namespace.MaxName

// CheckName returns an error that matches ErrName if name is not a valid file name.
func CheckName(name string) error { return namespace.CheckName(name) }

// Match reports whether the entire name matches a glob. The syntax is:
//
//	'*'       any sequence of characters except '/'
//	'?'       any single character except '/'
//	'[a-z]'   any single character in the set, except '/'
//	'[^a-z]'  any single character not in the set, except '/'
//	'**'      any sequence of characters
//	'**/'     zero or more directories
//	'\c'      the literal character c
//
// A malformed glob is an error regardless of the name.
func Match(pattern, name string) (bool, error) {
	m, err := NewMatcher(pattern)
	if err != nil {
		return false, err
	}
	return m.Match(name), nil
}

// A Matcher is a compiled glob.
type Matcher struct {
	directory string // the literal directory at the start of the glob, or ""
	rest      glob
}

// NewMatcher compiles a glob. See [Match] for the syntax.
func NewMatcher(pattern string) (*Matcher, error) {
	g, err := parseGlob(pattern)
	prefix := g.prefix()
	directory := prefix[:strings.LastIndexByte(prefix, '/')+1]
	return &Matcher{directory, g[utf8.RuneCountInString(directory):]}, err
}

// Match reports whether name matches the glob.
func (m *Matcher) Match(name string) bool {
	rest, ok := strings.CutPrefix(name, m.directory)
	return ok && (len(m.rest) == 1 && m.rest[0].kind == 'd' || m.rest.match(rest))
}

// A glob is a sequence of parts, each of which matches a portion of a name.
type glob []globPart

type globPart struct {
	kind    byte // 'c' for a literal, '?', '*', 'd' for "**", 'D' for "**/", '[' for a set
	char    rune
	negated bool
	pairs   []rune // inclusive ranges, as consecutive (from, to) pairs
}

func parseGlob(pattern string) (glob, error) {
	bad := func(why string) error { return fmt.Errorf("invalid glob %q: %s", pattern, why) }
	if !utf8.ValidString(pattern) {
		return nil, bad("not valid UTF-8")
	}
	var g glob
	for rest := pattern; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		partStart := len(rest) == len(pattern) || pattern[len(pattern)-len(rest)-1] == '/'
		switch {
		case strings.HasPrefix(rest, "**/") && partStart:
			g, rest = append(g, globPart{kind: 'D'}), rest[3:]
		case strings.HasPrefix(rest, "**"):
			g, rest = append(g, globPart{kind: 'd'}), strings.TrimLeft(rest, "*")
		case r == '*' || r == '?':
			g, rest = append(g, globPart{kind: byte(r)}), rest[1:]
		case r == '[':
			set, left, why := parseSet(rest[1:])
			if why != "" {
				return nil, bad(why)
			}
			g, rest = append(g, set), left
		case r == '\\' && len(rest) == 1:
			return nil, bad(`trailing '\' with no character to escape`)
		default:
			if r == '\\' {
				rest = rest[1:]
				r, size = utf8.DecodeRuneInString(rest)
			}
			g, rest = append(g, globPart{kind: 'c', char: r}), rest[size:]
		}
	}
	return g, nil
}

// parseSet parses a character set after its opening '['. It returns the remaining input, or a
// description of the error.
func parseSet(rest string) (set globPart, left, why string) {
	set.kind = '['
	if rest != "" && (rest[0] == '^' || rest[0] == '!') {
		set.negated, rest = true, rest[1:]
	}
	next := func() (rune, bool) {
		rest = strings.TrimPrefix(rest, `\`)
		r, size := utf8.DecodeRuneInString(rest)
		rest = rest[size:]
		return r, size > 0
	}
	for first := true; first || !strings.HasPrefix(rest, "]"); first = false {
		from, ok := next()
		if !ok {
			return set, "", "'[' without a closing ']'"
		}
		to := from
		if len(rest) > 1 && rest[0] == '-' && rest[1] != ']' {
			rest = rest[1:]
			if to, ok = next(); !ok {
				return set, "", "'[' without a closing ']'"
			}
		}
		if to < from {
			return set, "", fmt.Sprintf("the range %c-%c is empty; swap its bounds", from, to)
		}
		set.pairs = append(set.pairs, from, to)
	}
	return set, rest[1:], ""
}

func (p globPart) matchesRune(r rune) bool {
	switch p.kind {
	case 'c':
		return r == p.char
	case 'd':
		return true
	case 'D':
		return true
	}
	if r == '/' {
		return false
	}
	if p.kind != '[' {
		return true
	}
	for i := 0; i < len(p.pairs); i += 2 {
		if p.pairs[i] <= r && r <= p.pairs[i+1] {
			return !p.negated
		}
	}
	return p.negated
}

// match simulates the glob as an NFA, so it always runs in time proportional to the glob's length
// times the name's length.
func (g glob) match(name string) bool {
	at := make([]bool, len(g)+1)  // active states: the parts that may match next
	was := make([]bool, len(g)+1) // active states before the current character
	at[0] = true
	g.addOptional(at, true)
	for _, r := range name {
		at, was = was, at
		clear(at)
		for i, on := range was[:len(g)] {
			if !on || !g[i].matchesRune(r) {
				continue
			}
			if many := g[i].kind == '*' || g[i].kind == 'd' || g[i].kind == 'D'; many {
				at[i] = true
			} else {
				at[i+1] = true
			}
		}
		g.addOptional(at, r == '/')
	}
	return at[len(g)]
}

// addOptional activates the parts that are reachable because a wildcard can match the empty string.
// A "**/" can end only at the start of a path element.
func (g glob) addOptional(at []bool, partStart bool) {
	for i := range g {
		k := g[i].kind
		if at[i] && (k == '*' || k == 'd' || k == 'D' && partStart) {
			at[i+1] = true
		}
	}
}

// prefix returns the literal prefix shared by all matching names.
func (g glob) prefix() string {
	var b strings.Builder
	for _, p := range g {
		if p.kind != 'c' {
			break
		}
		b.WriteRune(p.char)
	}
	return b.String()
}
