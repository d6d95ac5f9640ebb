package json

import "bytes"

// A valueFinder finds the boundaries of the values in a file without parsing them. It is used by
// one goroutine at a time and reads sequentially.
type valueFinder interface {
	// next finds the first value at or after pos. The value may be only whitespace. The argument
	// named last indicates that the data extends to the end of the file. Values that start at or
	// after the limit offset belong to another split.
	next(data []byte, pos, limit int, last bool) (valueRange, *syntaxError)
}

// valueRange is the location of a value in a chunk.
type valueRange struct {
	start, end int  // offsets of the value
	next       int  // offset at which to look for the next value
	whole      bool // false if the chunk has no further complete value
}

// lineFinder finds the lines of a JSONL file. Each line is either a value or blank.
type lineFinder struct{}

func (lineFinder) next(data []byte, pos, limit int, last bool) (valueRange, *syntaxError) {
	if pos >= limit {
		return valueRange{next: pos}, nil
	}
	n := bytes.IndexByte(data[pos:], '\n')
	switch {
	case n >= 0:
		return valueRange{start: pos, end: pos + n, next: pos + n + 1, whole: true}, nil
	case last && pos < len(data):
		return valueRange{start: pos, end: len(data), next: len(data), whole: true}, nil
	}
	return valueRange{next: pos}, nil
}

// lineFilter finds the lines that contain any of the given strings, and skips the other lines
// without parsing them.
type lineFilter struct {
	lineFinder
	texts [][]byte
	found []int // offset of each string's latest match; the chunk length if there are no more matches
}

// search returns the distance from pos to the first match of any string, or -1 if there is none.
func (s *lineFilter) search(data []byte, pos int) int {
	first := len(data)
	for i, text := range s.texts {
		if s.found[i] < pos || s.found[i] == 0 {
			if n := bytes.Index(data[pos:], text); n >= 0 {
				s.found[i] = pos + n
			} else {
				s.found[i] = len(data)
			}
		}
		first = min(first, s.found[i])
	}
	if first == len(data) {
		return -1
	}
	return first - pos
}

func (s *lineFilter) next(data []byte, pos, limit int, last bool) (valueRange, *syntaxError) {
	if pos >= limit {
		return valueRange{next: pos}, nil
	}
	if n := s.search(data, pos); n >= 0 {
		if at := pos + bytes.LastIndexByte(data[pos:pos+n], '\n') + 1; at < limit {
			return s.lineFinder.next(data, at, limit, last)
		}
	}
	// Resume at the first line that starts at or after the limit offset. If there is none, resume
	// at the incomplete last line of the chunk.
	if limit <= len(data) {
		if n := bytes.IndexByte(data[limit-1:], '\n'); n >= 0 {
			return valueRange{next: limit + n}, nil
		}
	}
	if last {
		return valueRange{next: len(data)}, nil
	}
	return valueRange{next: pos + bytes.LastIndexByte(data[pos:], '\n') + 1}, nil
}

// documentFinder finds consecutive values that may span any number of lines. The elements of a
// top-level array count as separate values. Such a file is a single split, because the start of a
// value depends on everything before it.
type documentFinder struct {
	state documentState
	lists bool // if set, an array of scalars counts as a single value, as in JSONL
	slice bool // the input is a slice of the file, so an array may be left open
}

type documentState uint8

const (
	between     documentState = iota // between top-level values
	beforeFirst                      // after the [ of an array
	beforeValue                      // after a comma
	afterValue                       // after an array element; expecting a comma or ]
	resumed                          // after a value that an earlier slice read, either in an array or at the top level
)

func (f *documentFinder) next(data []byte, pos, _ int, last bool) (valueRange, *syntaxError) {
	for {
		pos = skipSpace(data, pos)
		if pos == len(data) {
			if last && !f.slice && f.state != between {
				return valueRange{next: pos}, &syntaxError{pos, "the array is not closed"}
			}
			return valueRange{next: pos}, nil
		}
		c := data[pos]
		if f.state == resumed {
			f.state = between
			if c == ',' || c == ']' {
				f.state = afterValue
			}
		}
		switch {
		case f.state == between && c == '[':
			opens, ok := f.opens(data, pos, last)
			if !ok {
				return valueRange{next: pos}, nil
			}
			if !opens {
				return f.value(data, pos, last)
			}
			f.state = beforeFirst
		case f.state == between && (c == ']' || c == '}' || c == ','):
			return valueRange{next: pos}, &syntaxError{pos, "a value is missing before " + string(c)}
		case f.state == beforeFirst && c == ']', f.state == afterValue && c == ']':
			f.state = between
		case f.state == afterValue && c == ',':
			f.state = beforeValue
		case f.state == afterValue:
			return valueRange{next: pos}, &syntaxError{pos, "expected , or ] in an array"}
		default:
			return f.value(data, pos, last)
		}
		pos++
	}
}

// opens reports whether the array at pos is to be expanded, so that its elements count as separate
// values. The ok result is false if more data is needed to decide.
func (f *documentFinder) opens(data []byte, pos int, last bool) (opens, ok bool) {
	if !f.lists {
		return true, true
	}
	if pos = skipSpace(data, pos+1); pos == len(data) {
		return true, last
	}
	return data[pos] == '{' || data[pos] == '[' || data[pos] == ']', true
}

func (f *documentFinder) value(data []byte, pos int, last bool) (valueRange, *syntaxError) {
	end, ok := valueEnd(data, pos)
	if !ok && !last {
		return valueRange{next: pos}, nil
	}
	if f.state != between {
		f.state = afterValue
	}
	return valueRange{start: pos, end: end, next: end, whole: true}, nil
}

// valueEnd returns the end of the value that starts at i, using only brackets and quotes. The ok
// result is false if the value may continue past the end of the data.
func valueEnd(data []byte, i int) (end int, ok bool) {
	if c := data[i]; c != '{' && c != '[' && c != '"' {
		n := bytes.IndexAny(data[i+1:], ",]}{[\" \t\r\n")
		if n < 0 {
			return len(data), false
		}
		return i + 1 + n, true
	}
	for depth := 0; i < len(data); i++ {
		switch data[i] {
		case '"':
			n := closingQuote(data[i+1:])
			if n < 0 {
				return len(data), false
			}
			i += 1 + n
			if depth == 0 {
				return i + 1, true
			}
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth <= 0 {
				return i + 1, true
			}
		}
	}
	return len(data), false
}

// closingQuote returns the offset of the first unescaped quote, or -1.
func closingQuote(b []byte) int {
	for at := 0; ; {
		n := bytes.IndexByte(b[at:], '"')
		if n < 0 {
			return -1
		}
		at += n
		escapes := 0
		for at-escapes > 0 && b[at-escapes-1] == '\\' {
			escapes++
		}
		if escapes%2 == 0 {
			return at
		}
		at++
	}
}
