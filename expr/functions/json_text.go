package functions

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
)

// jsonError returns the error for a JSON syntax error at the given offset.
func jsonError(s []byte, at int) error {
	const most = 60
	if len(s) > most {
		cut := most
		for cut > 0 && !utf8.RuneStart(s[cut]) {
			cut--
		}
		return fmt.Errorf("invalid JSON at byte %d: '%s…'", at+1, s[:cut])
	}
	return fmt.Errorf("invalid JSON at byte %d: '%s'", at+1, s)
}

// trimJSON checks that s is exactly one JSON value and returns it without surrounding whitespace.
func trimJSON(s []byte) ([]byte, error) {
	v, at := text.TrimJSON(s)
	if v == nil {
		return nil, jsonError(s, at)
	}
	return v, nil
}

// The functions below assume that their input has been validated by trimJSON.

// skipJSON returns the end offset of the value that starts at offset i.
func skipJSON(s []byte, i int) int {
	depth := 0
	for ; i < len(s); i++ {
		switch s[i] {
		case '{', '[':
			depth++
		case '"':
			if i = skipJSONString(s, i) - 1; depth == 0 {
				return i + 1
			}
		case '}', ']':
			if depth--; depth == 0 {
				return i + 1
			}
			if depth < 0 { // end of the enclosing array or object
				return i
			}
		case ',', ' ', '\n', '\t', '\r':
			if depth == 0 {
				return i
			}
		}
	}
	return i
}

func skipJSONString(s []byte, i int) int {
	for i++; i < len(s) && s[i] != '"'; i++ {
		if s[i] == '\\' {
			i++
		}
	}
	return min(i+1, len(s))
}

// eachJSON calls f for each member of an object or element of an array, until f returns false. The
// key passed to f is the raw quoted key, or nil for an array element.
func eachJSON(v []byte, f func(key, value []byte) bool) {
	if len(v) == 0 || v[0] != '{' && v[0] != '[' {
		return
	}
	for i := text.SkipJSONSpace(v, 1); i < len(v)-1; {
		var key []byte
		if v[0] == '{' {
			end := skipJSONString(v, i)
			key = v[i:end]
			i = text.SkipJSONSpace(v, text.SkipJSONSpace(v, end)+1) // past the colon
		}
		end := skipJSON(v, i)
		if !f(key, v[i:end]) {
			return
		}
		if i = text.SkipJSONSpace(v, end); i < len(v) && v[i] == ',' {
			i = text.SkipJSONSpace(v, i+1)
		}
	}
}

// isJSONKey reports whether the quoted key decodes to the wanted string.
func isJSONKey(quoted []byte, want string) bool {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1:len(quoted)-1]) == want
	}
	return string(text.AppendJSONText(nil, quoted)) == want
}

// jsonTypeOf returns DuckDB's name for the type of v.
func jsonTypeOf(v []byte) string {
	switch v[0] {
	case '{':
		return "OBJECT"
	case '[':
		return "ARRAY"
	case '"':
		return "VARCHAR"
	case 't', 'f':
		return "BOOLEAN"
	case 'n':
		return "NULL"
	}
	if bytes.ContainsAny(v, ".eE") {
		return "DOUBLE"
	}
	if _, err := strconv.ParseUint(string(v), 10, 64); err == nil {
		return "UBIGINT"
	}
	if _, err := strconv.ParseInt(string(v), 10, 64); err == nil {
		return "BIGINT"
	}
	return "DOUBLE"
}

// jsonSearch implements json_contains. It takes quadratic time in the worst case, so it stops and
// reports no match if the query is canceled.
type jsonSearch struct {
	env   *Env
	steps int
	over  bool
}

func (j *jsonSearch) ended() bool {
	const often = 1 << 10
	if j.steps++; j.steps%often == 0 {
		j.over = j.over || j.env.IsStopped()
	}
	return j.over
}

// equal reports whether two JSON values are equal. Key order is ignored, and numbers with a decimal
// point or exponent are compared as floats.
func (j *jsonSearch) equal(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	kind := jsonTypeOf(a)
	if kind != jsonTypeOf(b) {
		return false
	}
	switch kind {
	case "VARCHAR":
		return bytes.Equal(text.AppendJSONText(nil, a), text.AppendJSONText(nil, b))
	case "DOUBLE":
		x, errX := strconv.ParseFloat(string(a), 64)
		y, errY := strconv.ParseFloat(string(b), 64)
		return errX == nil && errY == nil && x == y
	case "OBJECT":
		return countJSONItems(a) == countJSONItems(b) && j.covers(a, b, j.equal)
	case "ARRAY":
		var items [][]byte
		eachJSON(b, func(_, v []byte) bool { items = append(items, v); return true })
		i, same := 0, true
		eachJSON(a, func(_, v []byte) bool {
			same = i < len(items) && j.equal(v, items[i])
			i++
			return same
		})
		return same && i == len(items)
	}
	return false
}

func countJSONItems(v []byte) (n int) {
	eachJSON(v, func(_, _ []byte) bool { n++; return true })
	return n
}

// covers reports whether every member of the smaller value has a match in the bigger value. In an
// object, the match must have the same key. In an array, it can be at any position.
func (j *jsonSearch) covers(big, small []byte, fits func(big, small []byte) bool) bool {
	all := true
	eachJSON(small, func(key, want []byte) bool {
		found := false
		name := ""
		if key != nil {
			name = string(text.AppendJSONText(nil, key))
		}
		eachJSON(big, func(have, v []byte) bool {
			if j.ended() {
				return false
			}
			found = (key == nil || isJSONKey(have, name)) && fits(v, want)
			return !found
		})
		all = found
		return all
	})
	return all
}

// within reports whether the smaller value equals the bigger value or consists of a subset of its
// members. It does not search nested values.
func (j *jsonSearch) within(big, small []byte) bool {
	if j.equal(big, small) {
		return true
	}
	return big[0] == small[0] && (big[0] == '{' || big[0] == '[') && j.covers(big, small, j.within)
}

// contains reports whether the smaller value matches the bigger value or any value nested in it.
// Matching is defined by within().
func (j *jsonSearch) contains(big, small []byte) bool {
	if j.within(big, small) {
		return true
	}
	found := false
	eachJSON(big, func(_, v []byte) bool {
		found = j.contains(v, small)
		return !found
	})
	return found
}

// A jsonPath selects values in a JSON document.
type jsonPath struct {
	steps []jsonStep
	many  bool // has a wildcard, so it can match any number of values
}

type jsonStep struct {
	kind  jsonStepKind
	key   string
	index int64 // a negative index counts from the end
}

type jsonStepKind uint8

const (
	stepKey      jsonStepKind = iota
	stepIndex                 // [n]
	stepEither                // a JSON Pointer token, which can be either a key or an index
	stepAllKeys               // .*
	stepAllItems              // [*]
)

// parseJSONPath parses a JSONPath such as $.a."b c"[0].*[*] or a JSON Pointer such as /a/b/0. Any
// other string is a single key.
func parseJSONPath(path string) (jsonPath, error) {
	switch {
	case path == "":
		return jsonPath{}, nil
	case path[0] == '/':
		var p jsonPath
		for part := range strings.SplitSeq(path[1:], "/") {
			key := strings.NewReplacer("~1", "/", "~0", "~").Replace(part)
			step := jsonStep{kind: stepKey, key: key}
			if n, err := strconv.ParseUint(key, 10, 62); err == nil {
				step.kind, step.index = stepEither, int64(n)
			}
			p.steps = append(p.steps, step)
		}
		return p, nil
	case path[0] != '$':
		return jsonPath{steps: []jsonStep{{kind: stepKey, key: path}}}, nil
	}
	var p jsonPath
	for rest := path[1:]; rest != ""; {
		step, left, ok := parseJSONStep(rest)
		if !ok {
			return p, fmt.Errorf(`invalid JSON path '%s' at '%s': expected $ followed by .key, ."a key", [0], [-1], .* or [*]`, path, rest)
		}
		p.many = p.many || step.kind == stepAllKeys || step.kind == stepAllItems
		p.steps, rest = append(p.steps, step), left
	}
	return p, nil
}

func parseJSONStep(s string) (step jsonStep, rest string, ok bool) {
	switch {
	case strings.HasPrefix(s, ".*"):
		return jsonStep{kind: stepAllKeys}, s[2:], true
	case strings.HasPrefix(s, `."`):
		end := strings.IndexByte(s[2:], '"')
		if end < 0 {
			return step, s, false
		}
		return jsonStep{kind: stepKey, key: s[2 : 2+end]}, s[3+end:], true
	case s[0] == '.':
		end := strings.IndexAny(s[1:], ".[")
		if end < 0 {
			end = len(s) - 1
		}
		return jsonStep{kind: stepKey, key: s[1 : 1+end]}, s[1+end:], end > 0
	case s[0] == '[':
		inner, left, found := strings.Cut(s[1:], "]")
		if !found {
			return step, s, false
		}
		if inner == "*" {
			return jsonStep{kind: stepAllItems}, left, true
		}
		n, err := strconv.ParseInt(strings.TrimPrefix(inner, "#"), 10, 62)
		if err != nil || strings.HasPrefix(inner, "#") && n >= 0 {
			return step, s, false
		}
		return jsonStep{kind: stepIndex, index: n}, left, true
	}
	return step, s, false
}

// find calls f for each value that matches the path, until f returns false.
func (p *jsonPath) find(v []byte, f func(v []byte) bool) { findJSON(v, p.steps, f) }

// first returns the first value that matches the path, or nil.
func (p *jsonPath) first(v []byte) (found []byte) {
	findJSON(v, p.steps, func(v []byte) bool {
		found = v
		return false
	})
	return found
}

func findJSON(v []byte, steps []jsonStep, f func(v []byte) bool) (more bool) {
	if len(steps) == 0 {
		return f(v)
	}
	more = true
	s, rest := steps[0], steps[1:]
	object, array := v[0] == '{', v[0] == '['
	switch {
	case object && (s.kind == stepKey || s.kind == stepEither):
		eachJSON(v, func(key, value []byte) bool {
			if !isJSONKey(key, s.key) {
				return true
			}
			more = findJSON(value, rest, f)
			return false
		})
	case array && (s.kind == stepIndex || s.kind == stepEither):
		at := s.index
		if at < 0 {
			at += int64(countJSONItems(v))
		}
		eachJSON(v, func(_, value []byte) bool {
			if at == 0 {
				more = findJSON(value, rest, f)
			}
			at--
			return at >= 0
		})
	case object && s.kind == stepAllKeys, array && s.kind == stepAllItems:
		eachJSON(v, func(_, value []byte) bool {
			more = findJSON(value, rest, f)
			return more
		})
	}
	return more
}
