package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

type datePart struct{ postgres, ours string }

// dateParts maps to_char template patterns to strftime specifiers. A longer pattern comes before
// any pattern that is a prefix of it.
var dateParts = []datePart{
	{"YYYY", "%Y"}, {"YY", "%y"}, {"MM", "%m"}, {"MONTH", "%B"}, {"MON", "%b"}, {"MI", "%M"}, {"MS", "%g"},
	{"DDD", "%j"}, {"DD", "%d"}, {"DAY", "%A"}, {"DY", "%a"},
	{"HH24", "%H"}, {"HH12", "%I"}, {"HH", "%I"}, {"SS", "%S"}, {"US", "%f"}, {"AM", "%p"}, {"PM", "%p"},
	{"IYYY", "%G"}, {"IW", "%V"}, {"ID", "%u"},
}

// unsupportedDateParts lists the patterns that must be rejected explicitly, because they would
// otherwise be read as a sequence of shorter patterns.
var unsupportedDateParts = []string{"SSSS", "IDDD"}

// paddedNames lists the specifiers that to_char pads to nameWidth unless they have the FM prefix.
var paddedNames = map[string]bool{"%B": true, "%A": true}

const nameWidth = 9

// A dateSegment is part of a to_char template: a strftime pattern and the adjustments that to_char
// makes to its result.
type dateSegment struct {
	pattern  string
	function string // upper, lower or ""
	padded   bool
}

// splitDatePattern converts a PostgreSQL date template to segments. On failure, it returns the
// first part that has no strftime equivalent.
func splitDatePattern(pattern string) (segments []dateSegment, wrong string) {
	add := func(s dateSegment) {
		if last := len(segments) - 1; last >= 0 && s.isPlain() && segments[last].isPlain() {
			segments[last].pattern += s.pattern
		} else {
			segments = append(segments, s)
		}
	}
	add(dateSegment{})
	for rest := pattern; rest != ""; {
		if rest[0] == '"' {
			text, after, _ := strings.Cut(rest[1:], `"`)
			add(dateSegment{pattern: strings.ReplaceAll(text, "%", "%%")})
			rest = after
			continue
		}
		bare := len(rest) > 2 && strings.EqualFold(rest[:2], "FM")
		if bare {
			rest = rest[2:]
		}
		for _, part := range unsupportedDateParts {
			if len(rest) >= len(part) && strings.EqualFold(rest[:len(part)], part) {
				return nil, rest[:len(part)]
			}
		}
		at := slices.IndexFunc(dateParts, func(p datePart) bool {
			return len(rest) >= len(p.postgres) && strings.EqualFold(rest[:len(p.postgres)], p.postgres)
		})
		if at >= 0 {
			p := dateParts[at]
			add(newDateSegment(rest[:len(p.postgres)], p.ours, bare))
			rest = rest[len(p.postgres):]
			continue
		}
		if c := rest[0] | 0x20; c >= 'a' && c <= 'z' && c != 't' {
			return nil, rest[:1]
		}
		add(dateSegment{pattern: strings.ReplaceAll(rest[:1], "%", "%%")})
		rest = rest[1:]
	}
	return segments, ""
}

func (s dateSegment) isPlain() bool { return s.function == "" && !s.padded }

// newDateSegment returns the segment for one template pattern. Month and day names follow the
// letter case of the pattern.
func newDateSegment(written, ours string, bare bool) dateSegment {
	s := dateSegment{pattern: ours, padded: paddedNames[ours] && !bare}
	switch isName := strings.Contains("%B%b%A%a%p", ours); {
	case !isName && bare:
		s.pattern = "%-" + ours[1:]
	case isName && written == strings.ToLower(written):
		s.function = "lower"
	case isName && written == strings.ToUpper(written) && ours != "%p":
		s.function = "upper"
	}
	return s
}

// bindDateFormat binds PostgreSQL's to_char(x, pattern), to_date(x, pattern) and to_timestamp(x,
// pattern). Earlier releases translated the calls that strftime and strptime can express. The
// native dialect still does, so that these queries keep their results and their checkpoints, and
// run on servers that have not been upgraded yet.
func (b *exprBinder) bindDateFormat(c *ast.Call, name string) expr.Expr {
	args, ok := b.bindAll(c.Args)
	if !ok {
		return nil
	}
	x, text := args[0], ""
	if pattern, ok := args[1].(*expr.Literal); ok {
		text, _ = pattern.Value.(string)
	}
	segments, wrong := splitDatePattern(text)
	t := x.Type()
	if text == "" || wrong != "" || b.a.env.dialect == postgresDialect ||
		name == "to_char" && (t.IsNumeric() || t.Kind == types.Interval || t.Domain == types.TimeDomain) {
		return b.newCall(c, c.Args, name, args...)
	}
	if name == "to_char" {
		return b.formatDate(c, x, segments)
	}
	ours := ""
	for _, s := range segments {
		ours += s.pattern
	}
	at := b.newCall(c, c.Args, "strptime", x, expr.Constant(ours))
	if at == nil || name == "to_timestamp" {
		return at
	}
	return mustCast(at, types.DATE)
}

func (b *exprBinder) formatDate(c *ast.Call, x expr.Expr, segments []dateSegment) (out expr.Expr) {
	b.a.reserveCopies(x, len(segments)-1)
	for _, s := range segments {
		if s.pattern == "" && len(segments) > 1 {
			continue
		}
		part := b.newCall(c, c.Args, "strftime", x, expr.Constant(s.pattern))
		if part == nil {
			return nil
		}
		if s.function != "" {
			part = expr.MustCall(s.function, part)
		}
		if s.padded {
			part = expr.MustCall("rpad", part, expr.Constant(int64(nameWidth)), expr.Constant(" "))
		}
		if out != nil {
			part = expr.MustCall("||", out, part)
		}
		out = part
	}
	return out
}
