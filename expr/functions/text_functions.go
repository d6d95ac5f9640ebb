package functions

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/clipperhouse/uax29/v2/graphemes"

	"github.com/rainsql/rainsql/expr/vec"
)

// maxText is the maximum size of a string that repeat, lpad or rpad creates, so that a single input
// value cannot exhaust memory.
const maxText = 64 << 20

var errTooLong = fmt.Errorf("the string would be longer than %d MB", maxText>>20)

func textFunctions() []*Entry {
	count := unaryKernel(textIn, intOut, countRunes)
	sub2 := binaryKernel(textIn, intIn, textOut, func(s string, from int64) string { return substr(s, from, 1<<62) })
	sub3 := ternaryKernel(textIn, intIn, intIn, textOut, substr)
	position := binaryKernel(textIn, textIn, intOut, func(s, what string) int64 {
		if i := strings.Index(s, what); i >= 0 {
			return int64(utf8.RuneCountInString(s[:i])) + 1
		}
		return 0
	})
	return append([]*Entry{
		newEntry("length", "length of a string in characters, of a BYTES value in bytes, or of a list in "+
			"elements", "length('Köln')",
			"4").alias("len", "char_length", "character_length", "array_length").laterAlias("cardinality").
			addOverload("STRING -> INT", count).addOverload("BYTES -> INT", byteLengths).
			addOverload("LIST<T> -> INT", listLength),
		newEntry("strlen", "length of a string in UTF-8 bytes", "strlen('Köln')", "5").alias("octet_length",
			"byte_length").addOverload("STRING -> INT", byteLengths).addOverload("BYTES -> INT", byteLengths),
		newEntry("lower", "converts a string to lowercase", "lower('ÄBC')", "äbc").alias("lcase").
			addOverload("STRING -> STRING", appendText(1, lower)).setNoLonger(),
		newEntry("upper", "converts a string to uppercase", "upper('äbc')", "ÄBC").alias("ucase").
			addOverload("STRING -> STRING", appendText(1, upper)).setNoLonger(),
		trimEntry("trim", "removes spaces (but not other whitespace) from both ends of a string, or removes any of "+
			"the characters in the second argument", "trim('  rain ')", "rain", strings.Trim, strings.TrimFunc).
			laterAlias("btrim"),
		trimEntry("ltrim", "like trim, but removes only leading characters", "ltrim('xxa', 'x')", "a", strings.TrimLeft,
			strings.TrimLeftFunc),
		trimEntry("rtrim", "like trim, but removes only trailing characters", "rtrim('axx', 'x')", "a",
			strings.TrimRight, strings.TrimRightFunc),
		newEntry("substring", "substring that starts at a 1-based position and has an optional length; "+
			"a negative position counts from the end", "substring('rainsql', 5, 3)", "sql").alias("substr").
			addOverload("STRING, INT -> STRING", sub2).addOverload("STRING, INT, INT -> STRING", sub3).setNoLonger(),
		newEntry("left", "first n characters; if n is negative, all but the last -n characters", "left('rainsql', 4)",
			"rain").addOverload("STRING, INT -> STRING", binaryKernel(textIn, intIn, textOut, left)).setNoLonger(),
		newEntry("right", "last n characters; if n is negative, all but the first -n characters", "right('rainsql', 3)",
			"sql").addOverload("STRING, INT -> STRING", binaryKernel(textIn, intIn, textOut, right)).setNoLonger(),
		newEntry("lpad", "pads a string on the left with the third argument to the given length, "+
			"or truncates it to that length", "lpad('7', 3, '0')", "007").
			addFailingOverload("STRING, INT, STRING -> STRING", padKernel(true)),
		newEntry("rpad", "pads a string on the right with the third argument to the given length, "+
			"or truncates it to that length", "rpad('a', 3, '.')", "a..").
			addFailingOverload("STRING, INT, STRING -> STRING", padKernel(false)),
		newEntry("replace", "replaces every occurrence of the second argument with the third",
			"replace('a-b-c', '-', '+')", "a+b+c").
			addOverload("STRING, STRING, STRING -> STRING", replaceText),
		newEntry("translate", "replaces each character listed in the second argument with the corresponding "+
			"character in the third, or deletes it if the third is too short", "translate('12.5', '.', ',')", "12,5").
			addOverload("STRING, STRING, STRING -> STRING", translate),
		newEntry("reverse", "reverses a string", "reverse('abc')", "cba").addOverload("STRING -> STRING",
			appendText(1, reverse)),
		newEntry("message_kind", "template of a log message, for grouping similar messages: replaces numbers, "+
			"times and IDs with <n>, IP addresses with <ip>, UUIDs with <uuid> and quoted strings with <text>; "+
			"uses the first 1000 bytes",
			"message_kind('request 7 of \"ann\" took 12 ms')", `request <n> of "<text>" took <n> ms`).
			addOverload("STRING -> STRING", appendText(1, messageKind)),
		newEntry("repeat", "repeats a string or list the given number of times", "repeat('ab', 3)", "ababab").
			addFailingOverload("STRING, INT -> STRING", repeat).addFailingOverload("BYTES, INT -> BYTES", repeat).
			addFailingOverload("LIST<T>, INT -> LIST<T>", repeatList),
		newEntry("concat", "concatenates the arguments as strings, skipping NULLs; also concatenates lists",
			"concat('a', NULL, 1)", "a1").
			addNullOverload("LIST<T>… -> LIST<T>", concatLists).addNullOverload("any… -> STRING", concatKernel),
		newEntry("concat_ws", "concatenates the remaining arguments with the first as the separator, skipping NULLs",
			"concat_ws('-', 'a', NULL, 'b')", "a-b").addNullOverload("STRING, any… -> STRING", concatWithKernel),
		newEntry("contains", "true if the string contains the substring, or the list contains the value",
			"contains('rainsql', 'ins')", "true").addOverload("STRING, STRING -> BOOL",
			binaryKernel(textIn, textIn, boolOut, strings.Contains)).addOverload("LIST<T>, T -> BOOL", listContains),
		newEntry("starts_with", "true if the string starts with the prefix", "starts_with('rainsql', 'rain')", "true").
			alias("^@", "prefix").addOverload("STRING, STRING -> BOOL",
			binaryKernel(textIn, textIn, boolOut, strings.HasPrefix)),
		newEntry("ends_with", "true if the string ends with the suffix", "ends_with('rainsql', 'sql')", "true").
			alias("suffix").addOverload("STRING, STRING -> BOOL",
			binaryKernel(textIn, textIn, boolOut, strings.HasSuffix)),
		newEntry("strpos", "1-based position of the first occurrence of a substring; 0 if not found",
			"strpos('rainsql', 'sql')", "5").alias("instr", "position").addOverload("STRING, STRING -> INT", position),
		newEntry("split_part", "splits a string on a delimiter and returns the part at a 1-based index; "+
			"a negative index counts from the end", "split_part('a,b,c', ',', 2)", "b").
			addOverload("STRING, STRING, INT -> STRING", ternaryKernel(textIn, textIn, intIn, textOut, splitPart)).
			setNoLonger(),
		newEntry("string_split", "splits a string on a delimiter into a list", "string_split('a,b', ',')", `["a","b"]`).
			alias("split", "str_split", "string_to_array").
			addOverload("STRING, STRING -> LIST<STRING>", splitKernel),
	}, codeFunctions()...)
}

// lower appends s in lowercase. It uses an ASCII fast path up to the first non-ASCII byte.
func lower(dst, s []byte) []byte {
	for i, b := range s {
		if b >= utf8.RuneSelf {
			return appendMapped(dst, s[i:], unicode.ToLower)
		}
		if 'A' <= b && b <= 'Z' {
			b += 'a' - 'A'
		}
		dst = append(dst, b)
	}
	return dst
}

func upper(dst, s []byte) []byte {
	for i, b := range s {
		if b >= utf8.RuneSelf {
			return appendMapped(dst, s[i:], toUpper)
		}
		if 'a' <= b && b <= 'z' {
			b -= 'a' - 'A'
		}
		dst = append(dst, b)
	}
	return dst
}

// toUpper is like unicode.ToUpper but maps ß to ẞ, as DuckDB does.
func toUpper(r rune) rune {
	if r == 'ß' {
		return 'ẞ'
	}
	return unicode.ToUpper(r)
}

func appendMapped(dst, s []byte, f func(rune) rune) []byte {
	for len(s) > 0 {
		r, size := utf8.DecodeRune(s)
		if r == utf8.RuneError && size == 1 {
			dst = append(dst, s[0])
		} else {
			dst = utf8.AppendRune(dst, f(r))
		}
		s = s[size:]
	}
	return dst
}

// reverse appends s reversed by grapheme cluster, which keeps combining accents and flag emoji
// intact.
func reverse(dst, s []byte) []byte {
	if isASCII(s) {
		for i := len(s) - 1; i >= 0; i-- {
			dst = append(dst, s[i])
		}
		return dst
	}
	at := len(dst) + len(s)
	dst = append(dst, s...)
	for c := graphemes.FromBytes(s); c.Next(); {
		at -= len(c.Value())
		copy(dst[at:], c.Value())
	}
	return dst
}

func trimEntry(
	name, description, example, result string, f func(s, cutset string) string,
	by func(s string, f func(rune) bool) string,
) *Entry {
	return newEntry(name, description, example, result).
		addOverload("STRING -> STRING", unaryKernel(textIn, textOut, func(s string) string { return f(s, " ") })).
		addOverload("STRING, STRING -> STRING", binaryKernel(textIn, textIn, textOut, func(s, cutset string) string {
			const few = 64
			if len(cutset) <= few || len(s) <= few {
				return f(s, cutset)
			}
			set := map[rune]bool{} // a set avoids quadratic time
			for _, r := range cutset {
				set[r] = true
			}
			return by(s, func(r rune) bool { return set[r] })
		})).setNoLonger()
}

// byteOfCharacter returns the byte offset of character n in s, or len(s) if s is shorter.
func byteOfCharacter(s string, n int64) int {
	if n <= 0 {
		return 0
	}
	if n >= int64(len(s)) {
		return len(s)
	}
	if isASCII(s) {
		return int(n)
	}
	for i := range s {
		if n == 0 {
			return i
		}
		n--
	}
	return len(s)
}

// substr follows DuckDB's rules. Positions are 1-based, position 0 is just before the first
// character, and negative positions count from the end. A negative length selects characters before
// the position.
func substr(s string, from, n int64) string {
	length := countRunes(s)
	if from < 0 {
		from = max(length+from, -1<<40) + 1
	}
	from--
	n = max(min(n, 1<<40), -1<<40)
	from = max(min(from, 1<<40), -1<<40)
	to := from + n
	if n < 0 {
		from, to = to, from
	}
	from, to = max(from, 0), min(to, length)
	if from >= to {
		return ""
	}
	rest := s[byteOfCharacter(s, from):]
	return rest[:byteOfCharacter(rest, to-from)]
}

func left(s string, n int64) string {
	if n < 0 {
		n = max(0, countRunes(s)+n)
	}
	return s[:byteOfCharacter(s, n)]
}

func right(s string, n int64) string {
	length := countRunes(s)
	if n < 0 {
		if n < -length {
			n = -length
		}
		return s[byteOfCharacter(s, -n):]
	}
	return s[byteOfCharacter(s, length-min(n, length)):]
}

// padKernel builds the kernel for lpad if the front flag is set, and for rpad otherwise.
func padKernel(front bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		text, size, filling := textIn(c.args[0]), intIn(c.args[1]), textIn(c.args[2])
		var s, with string // per-row state; padding is whole copies of the fill string plus a partial one
		var times int
		var rest string
		return buildTexts(c, func(i int) (int, error) {
			s, with, times, rest = text(i), filling(i), 0, ""
			n, length := size(i), int64(utf8.RuneCountInString(text(i)))
			if n <= length {
				s = left(s, max(n, 0))
				return len(s), nil
			}
			if with == "" {
				return 0, errors.New("the padding string cannot be empty")
			}
			unit := int64(utf8.RuneCountInString(with))
			full := (n - length) / unit
			if n > maxText || (full+1)*int64(len(with)) > maxText {
				return 0, errTooLong
			}
			times, rest = int(full), left(with, (n-length)%unit)
			return len(s) + times*len(with) + len(rest), nil
		}, func(dst []byte, _ int) {
			if !front {
				dst = dst[copy(dst, s):]
			}
			fillWith(dst[:times*len(with)], with)
			dst = dst[times*len(with):]
			dst = dst[copy(dst, rest):]
			if front {
				copy(dst, s)
			}
		})
	}
}

// fillWith repeats s until dst is full.
func fillWith(dst []byte, s string) {
	for n := copy(dst, s); n < len(dst) && n > 0; {
		n += copy(dst[n:], dst[:n])
	}
}

func repeat(c *kernelCall) (arrow.Array, error) {
	text, times := textIn(c.args[0]), intIn(c.args[1])
	return buildTexts(c, func(i int) (int, error) {
		s, n := text(i), times(i)
		if n <= 0 || s == "" {
			return 0, nil
		}
		if n > maxText/int64(len(s)) {
			return 0, errTooLong
		}
		return len(s) * int(n), nil
	}, func(dst []byte, i int) { fillWith(dst, text(i)) })
}

func replaceText(c *kernelCall) (arrow.Array, error) {
	text, olds, withs := textIn(c.args[0]), textIn(c.args[1]), textIn(c.args[2])
	var s, old, with string // the arguments of the current row
	var count int
	return buildTexts(c, func(i int) (int, error) {
		if s, old, with, count = text(i), olds(i), withs(i), 0; old != "" {
			count = strings.Count(s, old)
		}
		return len(s) + count*(len(with)-len(old)), nil
	}, func(dst []byte, _ int) {
		for range count {
			at := strings.Index(s, old)
			dst = dst[copy(dst, s[:at]):]
			dst = dst[copy(dst, with):]
			s = s[at+len(old):]
		}
		copy(dst, s)
	})
}

// translate implements the SQL function of the same name. It reuses the character table while the
// second and third arguments do not change.
func translate(c *kernelCall) (arrow.Array, error) {
	text, olds, withs := textIn(c.args[0]), textIn(c.args[1]), textIn(c.args[2])
	var t runeTable
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		if err := t.read(c, olds(i), withs(i)); err != nil {
			return nil, err
		}
		buf = buf[:0]
		for _, r := range text(i) {
			if r = t.at(r); r < 0 {
				continue
			}
			if buf, err = growSlice(c, buf, utf8.UTFMax); err != nil {
				return nil, err
			}
			buf = utf8.AppendRune(buf, r)
		}
		return buf, nil
	})
}

// A runeTable maps each character to its replacement, or to -1 to delete it.
type runeTable struct {
	from, to string
	ascii    [utf8.RuneSelf]rune
	others   map[rune]rune // nil until read() is called
}

func (t *runeTable) read(c *kernelCall, from, to string) error {
	if t.others != nil && t.from == from && t.to == to {
		return nil
	}
	const entry = 32 // approximate bytes per map entry
	if err := c.requestMemory(entry * min(len(from), utf8.MaxRune)); err != nil {
		return err
	}
	t.from, t.to, t.others = from, to, map[rune]rune{}
	var seen [utf8.RuneSelf]bool
	for i := range t.ascii {
		t.ascii[i] = rune(i)
	}
	for _, r := range from {
		with, size := rune(-1), 0
		if to != "" {
			with, size = utf8.DecodeRuneInString(to)
		}
		to = to[size:]
		if r < utf8.RuneSelf {
			if !seen[r] {
				seen[r], t.ascii[r] = true, with
			}
		} else if _, ok := t.others[r]; !ok {
			t.others[r] = with
		}
	}
	return nil
}

func (t *runeTable) at(r rune) rune {
	if r < utf8.RuneSelf {
		return t.ascii[r]
	}
	if with, ok := t.others[r]; ok {
		return with
	}
	return r
}

func splitPart(s, sep string, n int64) string {
	if n < 0 {
		parts := int64(0)
		eachPart(s, sep, func(string) bool { parts++; return true })
		n += parts + 1
	}
	found := ""
	if n < 1 {
		return found
	}
	if len(sep) == 1 { // parts are short, so a plain loop is faster than repeated searches
		start := 0
		for i := range len(s) {
			if s[i] != sep[0] {
				continue
			}
			if n--; n == 0 {
				return s[start:i]
			}
			start = i + 1
		}
		if n == 1 {
			return s[start:]
		}
		return found
	}
	eachPart(s, sep, func(part string) bool {
		if n--; n == 0 {
			found = part
		}
		return n > 0
	})
	return found
}

// eachPart calls f for each part of s between separators, until f returns false. An empty separator
// splits s into characters.
func eachPart(s, sep string, f func(part string) bool) {
	if s == "" {
		f("")
		return
	}
	if sep == "" {
		for s != "" {
			_, size := utf8.DecodeRuneInString(s)
			if !f(s[:size]) {
				return
			}
			s = s[size:]
		}
		return
	}
	for {
		part, rest, found := strings.Cut(s, sep)
		if !f(part) || !found {
			return
		}
		s = rest
	}
}

func splitKernel(c *kernelCall) (arrow.Array, error) {
	s, sep := textIn(c.args[0]), textIn(c.args[1])
	return textLists(c, func(b *vec.ViewBuilder, i int) error {
		eachPart(s(i), sep(i), func(part string) bool {
			b.AppendString(part)
			return c.memoryError() == nil
		})
		return c.memoryError()
	})
}

func concatKernel(c *kernelCall) (arrow.Array, error) {
	return joinWith(c, nil, c.args)
}

func concatWithKernel(c *kernelCall) (arrow.Array, error) {
	return joinWith(c, &c.args[0], c.args[1:])
}

// joinWith concatenates the non-NULL arguments of each row as strings, separated by sep. A NULL
// separator yields NULL.
func joinWith(c *kernelCall, sep *Vector, args []Vector) (arrow.Array, error) {
	reads := make([]func(dst []byte, i int) ([]byte, error), len(args))
	valid := make([]vec.Validity, len(args))
	for k, a := range args {
		valid[k] = vec.ValidityOf(a.Arr)
		if a.Arr.DataType().ID() != arrow.NULL {
			reads[k] = c.textOf(a)
		}
	}
	between := func(int) string { return "" }
	var betweenValid vec.Validity
	if sep != nil {
		between, betweenValid = textIn(*sep), vec.ValidityOf(sep.Arr)
	}
	var buf []byte
	return mapRowsExceptNull(c, nil, bytesOut(c), func(i int) (_ []byte, err error) {
		if sep != nil && betweenValid.Null(i&sep.Mask()) {
			return nil, errNull
		}
		buf = buf[:0]
		first := true
		for k, a := range args {
			if reads[k] == nil || valid[k].Null(i&a.Mask()) {
				continue
			}
			if !first {
				if buf, err = appendWithMemory(c, buf, between(i)); err != nil {
					return nil, err
				}
			}
			first = false
			if buf, err = reads[k](buf, i); err != nil {
				return nil, err
			}
		}
		return buf, nil
	})
}

// byteLengths is the kernel of strlen. It reads only the string view headers, not the string data.
func byteLengths(c *kernelCall) (arrow.Array, error) {
	r, mask := vec.Strings(c.args[0].Arr), c.args[0].Mask()
	b := vec.NewUnclearedBuilder[int64](c.mem, c.t.Arrow(), c.n)
	c.nullsOf(&b.Nulls)
	for i := range b.Values {
		b.Values[i] = int64(r.Len(i & mask))
	}
	return b.Finish(), nil
}
