package functions

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
)

// jsonError names the place where a text stops being JSON.
func jsonError(s []byte, at int) error {
	const most = 60
	if len(s) > most {
		cut := most
		for cut > 0 && !utf8.RuneStart(s[cut]) {
			cut--
		}
		return fmt.Errorf("no JSON from byte %d on: '%s…'", at+1, s[:cut])
	}
	return fmt.Errorf("no JSON from byte %d on: '%s'", at+1, s)
}

// trimJSON checks that all of s is one JSON value, and returns it without the blanks around it.
func trimJSON(s []byte) ([]byte, error) {
	v, at := text.TrimJSON(s)
	if v == nil {
		return nil, jsonError(s, at)
	}
	return v, nil
}

// The functions below work on JSON that trimJSON has passed.

// skipJSON returns the end of the value that begins at i.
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
			if depth < 0 { // the end of what the value stands in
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

// eachJSON calls f with the members of an object (key as it is written, with
// its quotes) or the elements of an array (key nil) until f returns false.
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

// isJSONKey reports whether a quoted key says want.
func isJSONKey(quoted []byte, want string) bool {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1:len(quoted)-1]) == want
	}
	return string(text.AppendJSONText(nil, quoted)) == want
}

// jsonTypeOf names the type of a value as DuckDB does.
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

// jsonSearch looks for JSON in other JSON: at worst each value of one is
// compared with each of the other. Once the query has ended nothing is found.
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

// equal compares two values: objects without regard to the order of keys,
// numbers with a point or exponent as FLOATs.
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

// covers reports that each member of small is in big: under its key in an
// object, anywhere in an array.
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

// within reports that small is big, or a part of its members, at this level.
func (j *jsonSearch) within(big, small []byte) bool {
	if j.equal(big, small) {
		return true
	}
	return big[0] == small[0] && (big[0] == '{' || big[0] == '[') && j.covers(big, small, j.within)
}

// contains reports that small is within big, at any level.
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

// jsonPath leads from a JSON value to values in it.
type jsonPath struct {
	steps []jsonStep
	many  bool // a wildcard is in it: to any number of values
}

type jsonStep struct {
	kind  jsonStepKind
	key   string
	index int64 // negative ones count from the end
}

type jsonStepKind uint8

const (
	stepKey      jsonStepKind = iota
	stepIndex                 // [n]
	stepEither                // of a pointer: a key, or an index
	stepAllKeys               // .*
	stepAllItems              // [*]
)

// parseJSONPath reads $.a."b c"[0].*[*], a JSON pointer /a/b/0, or else a key.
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
			return p, fmt.Errorf("the JSON path '%s' is wrong at '%s': it is made of .key, .\"a key\", [0], [-1], .* and [*] behind a $", path, rest)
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

// find calls f with each value that the path leads to, until it returns false.
func (p *jsonPath) find(v []byte, f func(v []byte) bool) { findJSON(v, p.steps, f) }

// first returns the value that the path leads to, or nil.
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
