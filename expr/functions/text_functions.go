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

// maxText bounds what repeat, lpad and rpad may make of one row, so that a
// number in the data cannot ask for all of the memory.
const maxText = 64 << 20

var errTooLong = fmt.Errorf("the text would be longer than %d MB", maxText>>20)

func textFunctions() []*Entry {
	count := unaryKernel(bytesIn, intOut, func(s []byte) int64 { return int64(utf8.RuneCount(s)) })
	size := unaryKernel(bytesIn, intOut, func(s []byte) int64 { return int64(len(s)) })
	sub2 := binaryKernel(textIn, intIn, textOut, func(s string, from int64) string { return substr(s, from, 1<<62) })
	sub3 := ternaryKernel(textIn, intIn, intIn, textOut, substr)
	position := binaryKernel(textIn, textIn, intOut, func(s, what string) int64 {
		if i := strings.Index(s, what); i >= 0 {
			return int64(utf8.RuneCountInString(s[:i])) + 1
		}
		return 0
	})
	return append([]*Entry{
		newEntry("length", "characters of a text, bytes of BYTES, elements of a list", "length('Köln')", "4").alias("len", "char_length", "character_length", "array_length").
			addOverload("STRING -> INT", count).addOverload("BYTES -> INT", size).addOverload("LIST<T> -> INT", listLength),
		newEntry("strlen", "bytes of a text in UTF-8", "strlen('Köln')", "5").alias("octet_length", "byte_length").addOverload("STRING -> INT", size).addOverload("BYTES -> INT", size),
		newEntry("lower", "small letters", "lower('ÄBC')", "äbc").alias("lcase").addOverload("STRING -> STRING", appendText(1, lower)),
		newEntry("upper", "capital letters", "upper('äbc')", "ÄBC").alias("ucase").addOverload("STRING -> STRING", appendText(1, upper)),
		trimEntry("trim", "without blanks, or the characters of the second text, at both ends", "trim('  rain ')", "rain", strings.Trim, strings.TrimFunc),
		trimEntry("ltrim", "trim, at the beginning only", "ltrim('xxa', 'x')", "a", strings.TrimLeft, strings.TrimLeftFunc),
		trimEntry("rtrim", "trim, at the end only", "rtrim('axx', 'x')", "a", strings.TrimRight, strings.TrimRightFunc),
		newEntry("substring", "from a position, 1 being the first and negative ones from the end, so many characters", "substring('rainsql', 5, 3)", "sql").alias("substr").
			addOverload("STRING, INT -> STRING", sub2).addOverload("STRING, INT, INT -> STRING", sub3),
		newEntry("left", "the first characters; if negative, all but so many at the end", "left('rainsql', 4)", "rain").addOverload("STRING, INT -> STRING", binaryKernel(textIn, intIn, textOut, left)),
		newEntry("right", "the last characters; if negative, all but so many at the beginning", "right('rainsql', 3)", "sql").addOverload("STRING, INT -> STRING", binaryKernel(textIn, intIn, textOut, right)),
		newEntry("lpad", "filled up at the beginning, or cut, to so many characters", "lpad('7', 3, '0')", "007").
			addFailingOverload("STRING, INT, STRING -> STRING", padKernel(true)),
		newEntry("rpad", "filled up at the end, or cut, to so many characters", "rpad('a', 3, '.')", "a..").
			addFailingOverload("STRING, INT, STRING -> STRING", padKernel(false)),
		newEntry("replace", "each occurrence of the second text replaced by the third", "replace('a-b-c', '-', '+')", "a+b+c").
			addOverload("STRING, STRING, STRING -> STRING", replaceText),
		newEntry("translate", "each character of the second text replaced by that of the third, or dropped", "translate('12.5', '.', ',')", "12,5").
			addOverload("STRING, STRING, STRING -> STRING", translate),
		newEntry("reverse", "the characters in reverse order", "reverse('abc')", "cba").addOverload("STRING -> STRING", appendText(1, reverse)),
		newEntry("message_kind", "a message of a log without what differs from time to time: <n> for numbers, times and ids, <ip>, <uuid>, and <text> in quotes; of its first 1000 bytes",
			"message_kind('request 7 of \"ann\" took 12 ms')", `request <n> of "<text>" took <n> ms`).addOverload("STRING -> STRING", appendText(1, messageKind)),
		newEntry("repeat", "the text so many times", "repeat('ab', 3)", "ababab").addFailingOverload("STRING, INT -> STRING", repeat),
		newEntry("concat", "the arguments as text one after the other, without NULLs; of lists their elements", "concat('a', NULL, 1)", "a1").
			addNullOverload("LIST<T>… -> LIST<T>", concatLists).addNullOverload("any… -> STRING", concatKernel),
		newEntry("concat_ws", "the arguments after the first as text, joined by it, without NULLs", "concat_ws('-', 'a', NULL, 'b')", "a-b").addNullOverload("STRING, any… -> STRING", concatWithKernel),
		newEntry("contains", "whether the second text is in the first, or the value in the list", "contains('rainsql', 'ins')", "true").addOverload("STRING, STRING -> BOOL", binaryKernel(textIn, textIn, boolOut, strings.Contains)).addOverload("LIST<T>, T -> BOOL", listContains),
		newEntry("starts_with", "whether the text begins with the second", "starts_with('rainsql', 'rain')", "true").alias("^@", "prefix").addOverload("STRING, STRING -> BOOL", binaryKernel(textIn, textIn, boolOut, strings.HasPrefix)),
		newEntry("ends_with", "whether the text ends with the second", "ends_with('rainsql', 'sql')", "true").alias("suffix").addOverload("STRING, STRING -> BOOL", binaryKernel(textIn, textIn, boolOut, strings.HasSuffix)),
		newEntry("strpos", "where the second text first is in the first, from 1; 0 if it is not", "strpos('rainsql', 'sql')", "5").alias("instr", "position").addOverload("STRING, STRING -> INT", position),
		newEntry("split_part", "a part between separators, from 1; negative ones from the end", "split_part('a,b,c', ',', 2)", "b").
			addOverload("STRING, STRING, INT -> STRING", ternaryKernel(textIn, textIn, intIn, textOut, splitPart)),
		newEntry("string_split", "the parts between separators, as a list", "string_split('a,b', ',')", `["a","b"]`).alias("split", "str_split", "string_to_array").
			addOverload("STRING, STRING -> LIST<STRING>", splitKernel),
	}, codeFunctions()...)
}

// lower goes byte by byte over ASCII and turns to Unicode at the first other byte.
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

// toUpper gives the sharp s the capital that it has in Unicode, as DuckDB does.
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

// reverse keeps the parts of a visible character together: a letter with its
// accents, the parts of a flag.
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

func trimEntry(name, description, example, result string, f func(s, cutset string) string, by func(s string, f func(rune) bool) string) *Entry {
	return newEntry(name, description, example, result).
		addOverload("STRING -> STRING", unaryKernel(textIn, textOut, func(s string) string { return f(s, " ") })).
		addOverload("STRING, STRING -> STRING", binaryKernel(textIn, textIn, textOut, func(s, cutset string) string {
			const few = 64
			if len(cutset) <= few || len(s) <= few {
				return f(s, cutset)
			}
			set := map[rune]bool{} // else the work would be the length of one times that of the other
			for _, r := range cutset {
				set[r] = true
			}
			return by(s, func(r rune) bool { return set[r] })
		}))
}

// byteOfCharacter is the byte at which character n of s begins, or its length.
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

// isASCII reports that every character is one byte.
func isASCII[T string | []byte](s T) bool {
	var all byte
	for i := range len(s) {
		all |= s[i]
	}
	return all < utf8.RuneSelf
}

func countRunes(s string) int64 {
	if isASCII(s) {
		return int64(len(s))
	}
	return int64(utf8.RuneCountInString(s))
}

// substr has DuckDB's rules: positions count from 1, 0 is the place before the
// first, negative ones count from the end, a negative length goes backwards.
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

// padKernel makes lpad, or rpad.
func padKernel(front bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		text, size, filling := textIn(c.args[0]), intIn(c.args[1]), textIn(c.args[2])
		var s, with string // of the row, and how often all and how much of the last filling stands beside it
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
				return 0, errors.New("there is no text to fill up with")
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
	return buildTexts(c, func(i int) (int, error) {
		s, old := text(i), olds(i)
		if old == "" {
			return len(s), nil
		}
		return len(s) + strings.Count(s, old)*(len(withs(i))-len(old)), nil
	}, func(dst []byte, i int) {
		s, old, with := text(i), olds(i), withs(i)
		for old != "" {
			at := strings.Index(s, old)
			if at < 0 {
				break
			}
			dst = dst[copy(dst, s[:at]):]
			dst = dst[copy(dst, with):]
			s = s[at+len(old):]
		}
		copy(dst, s)
	})
}

// translate keeps the table of characters while the second and the third text
// stay the same.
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

// runeTable maps a character to another, or to none (-1).
type runeTable struct {
	from, to string
	ascii    [utf8.RuneSelf]rune
	others   map[rune]rune // nil: nothing has been read
}

func (t *runeTable) read(c *kernelCall, from, to string) error {
	if t.others != nil && t.from == from && t.to == to {
		return nil
	}
	const entry = 32 // about what a character takes in the map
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
	eachPart(s, sep, func(part string) bool {
		if n--; n == 0 {
			found = part
		}
		return n > 0
	})
	return found
}

// eachPart cuts at separators, until f returns false; an empty one cuts after
// every character.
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

// joinWith prints the arguments of each row that are not NULL, sep between
// them. A NULL separator gives NULL.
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
