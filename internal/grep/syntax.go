package grep

import (
	"fmt"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/match"
)

// Dialect is the syntax of a pattern.
type Dialect int

// The grep dialects: POSIX basic and extended regular expressions with GNU extensions, and fixed
// strings.
const (
	Basic Dialect = iota
	Extended
	Fixed
)

// A Pattern specifies which lines match. Each line of Text is a separate alternative.
type Pattern struct {
	Text       string
	Dialect    Dialect
	IgnoreCase bool
	Words      bool // match only whole words, like grep -w
	Lines      bool // match only whole lines, like grep -x
}

// A Regexp is a compiled Pattern.
type Regexp struct {
	prog    *syntax.Prog
	words   bool
	exact   bool   // the pattern has no word boundary conditions
	literal string // substring that every matching line contains
	fixed   bool   // every line that contains the literal is a match
}

// Compile compiles a pattern.
func Compile(p Pattern) (*Regexp, error) {
	var alternatives []string
	for text := range strings.SplitSeq(p.Text, "\n") {
		if !utf8.ValidString(text) {
			return nil, fmt.Errorf("pattern %q is not valid UTF-8", text)
		}
		t := translator{in: text, extended: p.Dialect == Extended}
		if p.Dialect == Fixed {
			t.out = quoteLiteral(text)
		} else if err := t.translate(); err != nil {
			return nil, fmt.Errorf("invalid pattern %q: %w", text, err)
		}
		alternatives = append(alternatives, t.out)
	}
	expr := "(?s:" + strings.Join(alternatives, "|") + ")"
	if p.Lines {
		expr = `\A` + expr + `\z`
	}
	flags := syntax.Perl
	if p.IgnoreCase {
		flags |= syntax.FoldCase
	}
	tree, err := syntax.Parse(expr, flags)
	if err != nil {
		return nil, fmt.Errorf("invalid pattern %q: %s", p.Text, strings.TrimPrefix(err.Error(), "error parsing regexp: ")) //nolint:errortext // strips the prefix that package regexp adds
	}
	tree = tree.Simplify()
	r := &Regexp{words: p.Words, exact: !p.Words}
	sought := match.NeedleOf(tree)
	r.literal, r.fixed = sought.Text, sought.All
	if r.prog, err = syntax.Compile(tree); err != nil {
		return nil, fmt.Errorf("invalid pattern %q: %w", p.Text, err)
	}
	r.exact = r.exact && match.IsExact(r.prog)
	r.fixed = r.fixed && r.exact
	return r, nil
}

// Package regexp/syntax has no assertions for the start and end of a word. The input is always a
// single line, so the start-of-line and end-of-line assertions are otherwise unused and are
// repurposed as word assertions.
const (
	wordStart = syntax.EmptyBeginLine
	wordEnd   = syntax.EmptyEndLine
)

// quoteLiteral returns a regular expression in Go syntax that matches text literally.
func quoteLiteral(text string) string {
	var out strings.Builder
	for _, r := range text {
		out.WriteString(literal(r))
	}
	return out.String()
}

func literal(r rune) string {
	if strings.ContainsRune(`\.+*?()|[]{}^$`, r) {
		return `\` + string(r)
	}
	return string(r)
}

// classes maps POSIX character class names to their Go syntax within brackets.
var classes = map[string]string{
	"alpha": `\pL`, "digit": `0-9`, "alnum": `\pL\p{Nd}`, "upper": `\p{Lu}`, "lower": `\p{Ll}`,
	"space": ` \t\n\r\f\v\x{2028}\x{2029}\p{Zs}`, "blank": ` \t\p{Zs}`,
	"punct": `\pP\pS`, "cntrl": `\p{Cc}`, "xdigit": `0-9A-Fa-f`, "print": `\pL\pM\pN\pP\pS\p{Zs}`,
	"graph": `\pL\pM\pN\pP\pS`,
}

// escapes maps the backslash escapes that both dialects support to Go syntax.
var escapes = map[byte]string{
	'w': `[\pL\p{Nd}_]`, 'W': `[^\pL\p{Nd}_]`, 's': `[` + classes["space"] + `]`, 'S': `[^` + classes["space"] + `]`,
	'b': `\b`, 'B': `\B`, '<': `(?m:^)`, '>': `(?m:$)`, '`': `\A`, '\'': `\z`,
}

// A translator converts a POSIX regular expression to Go syntax.
type translator struct {
	in       string
	at       int
	extended bool
	out      string
	atom     int   // offset of the last atom in the output, or -1 if there is nothing to repeat
	open     []int // offsets of the open groups in the output
}

func (t *translator) translate() error {
	t.atom = -1
	for t.at < len(t.in) {
		if err := t.translateNext(); err != nil {
			return err
		}
	}
	if len(t.open) > 0 {
		return fmt.Errorf("unclosed group")
	}
	return nil
}

// translateNext translates the next token.
func (t *translator) translateNext() error {
	c := t.in[t.at]
	escaped := c == '\\'
	if escaped {
		t.at++
		if t.at == len(t.in) {
			return fmt.Errorf(`trailing backslash; write \\ to match a backslash`)
		}
		c = t.in[t.at]
	}
	if strings.IndexByte("(){|+?", c) >= 0 && escaped != t.extended {
		return t.translateOperator(c)
	}
	if escaped {
		if class, ok := escapes[c]; ok {
			t.at++
			t.add(class)
			return nil
		}
		if c >= '1' && c <= '9' {
			return fmt.Errorf(`backreference \%c is not supported`, c)
		}
		return t.translateLiteral()
	}
	switch c {
	case '*':
		if t.atom < 0 && !t.extended {
			return t.translateLiteral()
		}
		t.at++
		t.repeat("*")
	case '.':
		t.at++
		t.add(".")
	case '[':
		return t.translateSet()
	case '^':
		if !t.extended && !t.isAtStart() {
			return t.translateLiteral()
		}
		t.at++
		t.out += `\A`
		t.atom = -1
	case '$':
		if !t.extended && !t.isAtEnd() {
			return t.translateLiteral()
		}
		t.at++
		t.add(`\z`)
	default:
		return t.translateLiteral()
	}
	return nil
}

// add appends an atom to the output.
func (t *translator) add(atom string) {
	t.atom = len(t.out)
	t.out += atom
}

// translateLiteral translates the next character as a literal.
func (t *translator) translateLiteral() error {
	r, size := utf8.DecodeRuneInString(t.in[t.at:])
	t.at += size
	t.add(literal(r))
	return nil
}

// isAtStart reports whether the current position is the start of an expression or subexpression. In
// a basic regular expression, ^ is an anchor only there.
func (t *translator) isAtStart() bool {
	return t.at == 0 || strings.HasSuffix(t.in[:t.at], `\(`) || strings.HasSuffix(t.in[:t.at], `\|`)
}

func (t *translator) isAtEnd() bool {
	rest := t.in[t.at+1:]
	return rest == "" || strings.HasPrefix(rest, `\)`) || strings.HasPrefix(rest, `\|`)
}

// translateOperator translates an operator that is escaped in the basic dialect and unescaped in
// the extended dialect.
func (t *translator) translateOperator(c byte) error {
	t.at++
	switch c {
	case '(':
		t.open = append(t.open, len(t.out))
		t.out += "(?:"
		t.atom = -1
	case ')':
		if len(t.open) == 0 {
			return fmt.Errorf("unmatched closing parenthesis")
		}
		t.out += ")"
		t.atom = t.open[len(t.open)-1]
		t.open = t.open[:len(t.open)-1]
	case '|':
		t.out += "|"
		t.atom = -1
	case '{':
		return t.translateInterval()
	default:
		if t.atom < 0 && !t.extended {
			t.add(`\` + string(c))
			return nil
		}
		t.repeat(string(c))
	}
	return nil
}

// repeat applies a repetition operator to the last atom. The result can itself be repeated.
func (t *translator) repeat(how string) {
	if t.atom < 0 { // nothing to repeat
		return
	}
	t.out = t.out[:t.atom] + "(?:" + t.out[t.atom:] + ")" + how
}

// maxRepeats is the largest repetition count that package regexp/syntax supports.
const maxRepeats = 1000

// translateInterval translates {n}, {n,}, {,m} and {n,m}. In the extended dialect, any other
// opening brace is a literal.
func (t *translator) translateInterval() error {
	end := "}"
	if !t.extended {
		end = `\}`
	}
	body, _, closed := strings.Cut(t.in[t.at:], end)
	from, to, several := strings.Cut(body, ",")
	numeric := func(s string) bool { return strings.Trim(s, "0123456789") == "" }
	if !closed || !numeric(from) || !numeric(to) || from == "" && !several {
		if t.extended {
			t.add(`\{`)
			return nil
		}
		return fmt.Errorf(`invalid repetition count after \{`)
	}
	t.at += len(body) + len(end)
	least, most := 0, -1
	if len(from) > 5 || len(to) > 5 {
		return fmt.Errorf("{%s}: the repetition count cannot be more than %d", body, maxRepeats)
	}
	_, _ = fmt.Sscan(from, &least) // an omitted minimum defaults to 0
	if _, err := fmt.Sscan(to, &most); err != nil && !several {
		most = least
	}
	switch {
	case least > maxRepeats || most > maxRepeats:
		return fmt.Errorf("{%s}: the repetition count cannot be more than %d", body, maxRepeats)
	case most >= 0 && most < least:
		return fmt.Errorf("{%s}: the second number is less than the first", body)
	case most < 0:
		t.repeat(fmt.Sprintf("{%d,}", least))
	default:
		t.repeat(fmt.Sprintf("{%d,%d}", least, most))
	}
	return nil
}

// translateSet translates a bracket expression. As POSIX specifies, a backslash inside it is a
// literal.
func (t *translator) translateSet() error {
	unclosed := fmt.Errorf("missing closing ]; write \\[ to match a bracket")
	rest := t.in[t.at+1:]
	set := "["
	if strings.HasPrefix(rest, "^") {
		set, rest = "[^", rest[1:]
	}
	for first := true; ; first = false {
		if rest == "" {
			return unclosed
		}
		if rest[0] == ']' && !first {
			break
		}
		if name, after, ok := strings.Cut(strings.TrimPrefix(rest, "[:"), ":]"); strings.HasPrefix(rest, "[:") && ok {
			class, known := classes[name]
			if !known {
				return fmt.Errorf("unknown character class [:%s:]", name)
			}
			set, rest = set+class, after
			continue
		}
		low, after, err := element(rest)
		if err != nil {
			return err
		}
		high := low
		if strings.HasPrefix(after, "-") && !strings.HasPrefix(after, "-]") && len(after) > 1 {
			if high, after, err = element(after[1:]); err != nil {
				return err
			}
		}
		if high < low {
			return fmt.Errorf("invalid range [%c-%c]: the endpoints are in the wrong order", low, high)
		}
		set += fmt.Sprintf(`\x{%x}-\x{%x}`, low, high)
		rest = after
	}
	t.at = len(t.in) - len(rest) + 1
	t.add(set + "]")
	return nil
}

// element parses one character in a bracket expression: a literal, [.c.] or [=c=].
func element(s string) (r rune, rest string, err error) {
	for _, mark := range []string{".", "="} {
		if inner, ok := strings.CutPrefix(s, "["+mark); ok {
			name, after, closed := strings.Cut(inner, mark+"]")
			if r, size := utf8.DecodeRuneInString(name); closed && size == len(name) && size > 0 {
				return r, after, nil
			}
			return 0, "", fmt.Errorf("[%s must be followed by one character and %s]", mark, mark)
		}
	}
	r, size := utf8.DecodeRuneInString(s)
	return r, s[size:], nil
}
