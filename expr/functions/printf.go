package functions

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

func printfFunctions() []*Entry {
	return []*Entry{
		newEntry("printf", "formats the arguments as C's printf does, with %s, %d, %f, %e, %g, %x, %o, %b and %c; "+
			"the flag , groups thousands", "printf('%05.1f %,d', 2.5, 1234)", "002.5 1,234").
			addFailingOverload("STRING -> STRING", printfKernel).
			addFailingOverload("STRING, any… -> STRING", printfKernel),
		newEntry("format", "replaces {} or {:.2f} with the arguments as DuckDB does, or %s, %L and %I as PostgreSQL "+
			"does; %I requires a constant pattern", "format('{} of {}', 1, 'x')", "1 of x").
			addNullOverload("STRING -> STRING", formatKernel).markCanFail().
			addNullOverload("STRING, any… -> STRING", formatKernel).markCanFail(),
	}
}

// A conversion is a printf specifier, such as %-8.2f.
type conversion struct {
	flags            string
	width, precision int  // the precision is -1 if omitted
	separator        byte // between thousands; 0 for none
	verb             byte
}

// cutNumber parses the digits at the start of s. It returns -1 if there are none.
func cutNumber(s string) (n int, rest string) {
	rest = strings.TrimLeft(s, "0123456789")
	if len(rest) == len(s) {
		return -1, s
	}
	n, _ = strconv.Atoi(s[:len(s)-len(rest)]) // saturates on overflow
	return n, rest
}

// maxFieldWidth limits the width and precision of a conversion.
const maxFieldWidth = 1 << 16

// cutConversion parses a specifier that follows a percent sign. The verb is 0 if s ends before it.
func cutConversion(s string) (v conversion, rest string, err error) {
	rest = strings.TrimLeft(s, "-+ #0,_'")
	for _, flag := range []byte(s[:len(s)-len(rest)]) {
		if strings.IndexByte(",_'", flag) >= 0 {
			v.separator = flag
		} else if strings.IndexByte(v.flags, flag) < 0 {
			v.flags += string(flag)
		}
	}
	v.width, rest = cutNumber(rest)
	if after, ok := strings.CutPrefix(rest, ","); ok {
		v.separator, rest = ',', after
	}
	v.precision = -1
	if after, ok := strings.CutPrefix(rest, "."); ok {
		if v.precision, rest = cutNumber(after); v.precision < 0 && strings.HasPrefix(rest, "d") {
			v.separator = '.'
		} else {
			v.precision = max(v.precision, 0)
		}
	}
	if v.width > maxFieldWidth || v.precision > maxFieldWidth {
		return v, "", fmt.Errorf("the width and the precision of a format specifier cannot exceed %d", maxFieldWidth)
	}
	if rest = strings.TrimLeft(rest, "hlz"); rest != "" {
		v.verb, rest = rest[0], rest[1:]
	}
	return v, rest, nil
}

// A formattedArguments formats the arguments that follow the pattern in a call.
type formattedArguments struct {
	c     *kernelCall
	texts []func(dst []byte, i int) ([]byte, error)
}

func newFormattedArguments(c *kernelCall) formattedArguments {
	a := formattedArguments{c: c}
	for _, v := range c.args[1:] {
		a.texts = append(a.texts, c.textOf(v))
	}
	return a
}

// value returns argument k of row i, or nil if it is NULL. A DECIMAL becomes a FLOAT.
func (a formattedArguments) value(k, i int) (any, error) {
	if k < 0 || k >= len(a.texts) {
		return nil, fmt.Errorf("the pattern refers to more than the %d arguments after it", len(a.texts))
	}
	v := a.c.args[k+1]
	if v.Arr.DataType().ID() == arrow.NULL {
		return nil, nil
	}
	x := vec.ValueAt(v.Arr, i&v.Mask())
	if d, ok := x.(decimal128.Num); ok {
		return strconv.ParseFloat(d.ToString(v.Arr.DataType().(*arrow.Decimal128Type).Scale), 64)
	}
	return x, nil
}

// append formats argument k of row i. It returns errNull if the argument is NULL.
func (a formattedArguments) append(dst []byte, v conversion, k, i int) ([]byte, error) {
	x, err := a.value(k, i)
	if err != nil || x == nil {
		return dst, cmp.Or(err, errNull)
	}
	if b, ok := x.(bool); ok && v.verb != 's' {
		x = int64(signOf(b, false))
	}
	n, isInt := x.(int64)
	if isInt && strings.IndexByte("feEgGF", v.verb) >= 0 {
		x = float64(n)
	}
	f, isFloat := x.(float64)
	switch {
	case v.verb == 's', isFloat && (math.IsNaN(f) || math.IsInf(f, 0)):
		if v.verb != 's' {
			v.verb, v.precision = 's', -1
		}
		x, err = a.texts[k](nil, i)
		v.flags, v.separator = strings.ReplaceAll(v.flags, "0", ""), 0
	case isInt && (v.verb == 'i' || v.verb == 'u'):
		v.verb = 'd'
	case isInt && strings.IndexByte("dxXobc", v.verb) >= 0:
	case isFloat && strings.IndexByte("feEgGF", v.verb) >= 0:
		if v.precision < 0 {
			v.precision = 6
		}
	default:
		t, _ := types.FromArrow(a.c.args[k+1].Arr.DataType())
		return dst, fmt.Errorf("the format specifier %q cannot be applied to %s", rune(v.verb), t)
	}
	if err != nil {
		return dst, err
	}
	return appendWithMemory(a.c, dst, v.format(x))
}

func (v conversion) format(x any) string {
	spec := "%" + v.flags + "*"
	if v.precision >= 0 {
		spec += "." + strconv.Itoa(v.precision)
	}
	if spec += string(rune(v.verb)); v.separator == 0 {
		return fmt.Sprintf(spec, max(v.width, 0), x)
	}
	s := fmt.Sprintf(spec, 0, x)
	digits := strings.TrimLeft(s, "+- ")
	start, end := len(s)-len(digits), len(s)-len(strings.TrimLeft(digits, "0123456789"))
	var grouped []byte
	for i := range len(s) {
		if i > start && i < end && (end-i)%3 == 0 {
			grouped = append(grouped, v.separator)
		}
		grouped = append(grouped, s[i])
	}
	return conversion{flags: strings.Trim(v.flags, "+ #0"), width: v.width, precision: -1, verb: 's'}.format(grouped)
}

// cutPosition parses the argument position in %2$s and returns it as a 0-based index. If there is
// none, it returns the given default.
func cutPosition(s string, otherwise int) (k int, rest string) {
	if n, rest := cutNumber(s); n >= 0 && strings.HasPrefix(rest, "$") {
		return n - 1, rest[1:]
	}
	return otherwise, s
}

// appendPercents expands the percent specifiers of a pattern by calling put for each.
func appendPercents(
	c *kernelCall, dst []byte, pattern string, put func(dst []byte, v conversion, k int) ([]byte, error),
) (_ []byte, err error) {
	for k := 0; ; {
		plain, rest, found := strings.Cut(pattern, "%")
		if dst, err = appendWithMemory(c, dst, plain); err != nil || !found {
			return dst, err
		}
		if strings.HasPrefix(rest, "%") {
			dst, pattern = append(dst, '%'), rest[1:]
			continue
		}
		k, rest = cutPosition(rest, k)
		var v conversion
		if v, pattern, err = cutConversion(rest); err == nil && v.verb == 0 {
			err = errors.New("the pattern ends with an incomplete format specifier: write %% for a percent sign")
		}
		if err == nil {
			dst, err = put(dst, v, k)
		}
		if k++; err != nil {
			return dst, err
		}
	}
}

func printfKernel(c *kernelCall) (arrow.Array, error) {
	patterns, args := textIn(c.args[0]), newFormattedArguments(c)
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		buf, err = appendPercents(c, buf[:0], patterns(i), func(dst []byte, v conversion, k int) ([]byte, error) {
			return args.append(dst, v, k, i)
		})
		return buf, err
	})
}

// formatKernel implements format for a pattern that is not a literal. The binder expands the
// others.
func formatKernel(c *kernelCall) (arrow.Array, error) {
	patterns, valid, args := textIn(c.args[0]), vec.ValidityOf(c.args[0].Arr), newFormattedArguments(c)
	null := func(i int) bool { return valid.Null(i & c.args[0].Mask()) }
	var buf []byte
	return mapRowsExceptNull(c, null, bytesOut(c), func(i int) (_ []byte, err error) {
		p := patterns(i)
		if len(args.texts) > 0 && strings.Contains(p, "{") && !strings.Contains(p, "%s") && !strings.Contains(p, "%L") {
			buf, err = args.appendBraces(buf[:0], p, i)
			return buf, err
		}
		buf, err = appendPercents(c, buf[:0], p, func(dst []byte, v conversion, k int) ([]byte, error) {
			return args.appendPostgres(dst, v, k, i)
		})
		return buf, err
	})
}

// appendPostgres formats an argument for %s, for which NULL is empty, or for %L, which quotes it.
func (a formattedArguments) appendPostgres(dst []byte, v conversion, k, i int) ([]byte, error) {
	if v.verb != 's' && v.verb != 'L' {
		return dst, fmt.Errorf("the format specifier %q is not supported here: use %%s or %%L", rune(v.verb))
	}
	s, err := a.append(nil, conversion{precision: -1, verb: 's'}, k, i)
	switch {
	case err != nil && !errors.Is(err, errNull):
		return dst, err
	case v.verb == 'L' && err != nil:
		s = []byte("NULL")
	case v.verb == 'L':
		s = []byte("'" + strings.ReplaceAll(string(s), "'", "''") + "'")
	}
	v.verb = 's'
	return appendWithMemory(a.c, dst, v.format(s))
}

// appendBraces expands the fields of a pattern, such as {} and {1:>8.2f}, for row i.
func (a formattedArguments) appendBraces(dst []byte, pattern string, i int) (_ []byte, err error) {
	for next := 0; err == nil; {
		at := strings.IndexAny(pattern, "{}")
		if at < 0 {
			return appendWithMemory(a.c, dst, pattern)
		}
		if strings.HasPrefix(pattern[at+1:], pattern[at:at+1]) { // an escaped brace
			dst, err = appendWithMemory(a.c, dst, pattern[:at+1])
			pattern = pattern[at+2:]
			continue
		}
		field, after, closed := strings.Cut(pattern[at+1:], "}")
		position, spec, _ := strings.Cut(field, ":")
		k, junk := cutNumber(position)
		v, unread, specErr := cutConversion(strings.Replace(strings.TrimPrefix(spec, ">"), "<", "-", 1))
		if pattern[at] == '}' || !closed || junk != "" || unread != "" || specErr != nil {
			return dst, errors.New("the pattern has an invalid field: write {{ and }} for literal braces")
		}
		if k < 0 {
			k, next = next, next+1
		}
		if dst, err = appendWithMemory(a.c, dst, pattern[:at]); err == nil {
			dst, err = a.append(dst, a.withBraceDefaults(v, spec, k, i), k, i)
		}
		pattern = after
	}
	return dst, err
}

// withBraceDefaults chooses the verb and the alignment that a field omits, from the type of its
// argument.
func (a formattedArguments) withBraceDefaults(v conversion, spec string, k, i int) conversion {
	x, _ := a.value(k, i)
	verb := byte('s')
	switch x.(type) {
	case int64:
		verb = 'd'
	case float64:
		if v.precision >= 0 {
			verb = 'g'
		}
	default:
		if !strings.HasPrefix(spec, ">") {
			v.flags += "-"
		}
	}
	v.verb = cmp.Or(v.verb, verb)
	return v
}
