package json

import (
	"slices"

	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// maxTypeDepth is the maximum nesting depth of LIST and STRUCT types. Deeper values have type JSON.
const maxTypeDepth = 64

// Objects are inferred as JSON rather than STRUCT if their keys appear to be data, such as IDs.
// This is the case if they have more than maxFields distinct keys in total, and the average object
// uses less than a fraction 1/rareFields of those keys.
const maxFields, rareFields = 100, 10

// valueShape accumulates information about the sampled values of one key.
type valueShape struct {
	scalar infer.ColumnGuess
	bare   bool        // some scalars were unquoted
	quoted bool        // some scalars were quoted
	list   *valueShape // shape of the elements, if any values were arrays
	object *keyShapes
	deep   bool // some values exceeded maxTypeDepth
}

// keyShapes holds the keys of objects in the order in which they were first seen.
type keyShapes struct {
	names  []string
	shapes []*valueShape
	index  map[string]int
	next   int // index of the key that is expected next
	values int // total number of values across all keys
	rows   int

	budget    *keyBudget // shared by all objects of a sample
	depth     int        // 0 for top-level keys
	truncated bool       // some keys were not recorded
}

// maxNestedKeys limits the number of nested keys in a sample. The limit bounds memory use, because
// a key takes a few bytes in the file but hundreds in memory. A key counts once for each level of
// nesting, because every enclosing type repeats it. An object whose keys exceed the limit gets the
// type JSON.
const maxNestedKeys = 200_000

// keyBudget limits the number of keys that a sample records.
type keyBudget struct {
	left int   // how much of the maxNestedKeys limit remains
	keys int   // keys recorded so far, at any depth
	err  error // set if there is no memory for more keys
}

// take reports whether another key may be recorded at the given depth, and charges the budget if
// so.
func (b *keyBudget) take(depth int) bool {
	const keysPerClaim = 2048
	if b.err != nil || b.left < depth {
		return false
	}
	b.left -= depth
	if b.keys++; b.keys%keysPerClaim == 0 {
		b.err = scan.ClaimColumns(keysPerClaim)
	}
	return true
}

// newFields returns an empty set of top-level keys.
func newFields() *keyShapes {
	return &keyShapes{index: map[string]int{}, budget: &keyBudget{left: maxNestedKeys}}
}

// objectShapes returns the keyShapes for the object values in s. It creates one if necessary.
func (s *valueShape) objectShapes(room *keyBudget, depth int) *keyShapes {
	if s.object == nil {
		s.object = &keyShapes{index: map[string]int{}, budget: room, depth: depth}
	}
	return s.object
}

// add records the value of a key.
func (f *keyShapes) add(name, b []byte, t token, depth int) {
	if s := f.shapeOf(name); s != nil {
		s.add(b, t, depth, f.budget)
	}
}

// shapeOf returns the shape for a key, or nil if the key is new and the budget is exhausted.
func (f *keyShapes) shapeOf(name []byte) *valueShape {
	if f.next < len(f.names) && f.names[f.next] == string(name) { // objects tend to have their keys in the same order
		f.next++
		return f.shapes[f.next-1]
	}
	i, ok := f.index[string(name)]
	f.next = i + 1
	if !ok {
		if len(f.names) == scan.MaxColumns || !f.budget.take(f.depth) {
			f.truncated = true
			return nil
		}
		i = len(f.names)
		f.index[string(name)] = i
		f.names = append(f.names, string(name))
		f.shapes = append(f.shapes, &valueShape{})
	}
	return f.shapes[i]
}

// schema returns the keys with their types.
func (f *keyShapes) schema() types.Schema {
	s := make(types.Schema, len(f.names))
	for i, n := range f.names {
		s[i] = types.Field{Name: n, Type: f.shapes[i].typ()}
	}
	return s
}

// schemaFrom is like the schema method, but starts with the known columns and keeps their types.
// The result named unseen marks the columns that had no non-null value.
func (f *keyShapes) schemaFrom(known types.Schema) (s types.Schema, unseen []bool) {
	s = slices.Clone(known)
	unseen = make([]bool, len(s))
	isKnown := make(map[string]bool, len(known))
	for _, k := range known {
		isKnown[k.Name] = true
	}
	for i, c := range f.schema() {
		if isKnown[c.Name] {
			continue
		}
		s = append(s, c)
		unseen = append(unseen, !f.shapes[i].seen())
	}
	return s, unseen
}

// notices returns a notice for each key whose timestamps would be truncated, unless the key's type
// was given explicitly.
func (f *keyShapes) notices(given types.Schema) (list []string) {
	for i, n := range f.names {
		if _, ok, _ := given.Index(n); !ok && f.shapes[i].list == nil && f.shapes[i].object == nil &&
			f.shapes[i].scalar.LosesDigits() {
			list = append(list, infer.LostDigitsNotice(n))
		}
	}
	return list
}

func (s *valueShape) seen() bool { return s.list != nil || s.object != nil || s.scalar.Seen() }

// add records a value, which is given as token t of the text b. The token must already be
// validated.
func (s *valueShape) add(b []byte, t token, depth int, room *keyBudget) {
	switch t.kind {
	case 'n':
	case '"':
		if s.quoted && s.scalar.IsText() {
			return
		}
		v := t.text(b)
		if isNotFinite(v) {
			s.scalar.Add(v)
			return
		}
		s.quoted = true
		s.scalar.AddTemporal(v)
	case '{', '[':
		if depth >= maxTypeDepth {
			s.deep = true
			return
		}
		if t.kind == '[' {
			if s.list == nil {
				s.list = &valueShape{}
			}
			t.eachElement(b, func(v token) { s.list.add(b, v, depth+1, room) })
			return
		}
		s.objectShapes(room, depth+1).rows++
		t.eachMember(b, func(k, v token) {
			s.object.values++
			s.object.add(k.text(b), b, v, depth+1)
		})
	default:
		s.bare = true
		s.scalar.Add(t.text(b))
	}
}

// isNotFinite reports whether v is one of the strings that represent non-finite numbers in JSON.
func isNotFinite(v []byte) bool {
	switch string(v) {
	case "NaN", "inf", "-inf":
		return true
	}
	return false
}

// typ returns the narrowest type for all values seen. It returns JSON for values of mixed kinds,
// objects without keys, and objects whose keys look like data rather than field names.
func (s *valueShape) typ() types.Type {
	scalars := s.scalar.Seen()
	switch {
	case s.deep:
		return types.JSON
	case s.list != nil && s.object == nil && !scalars:
		return types.ListOf(s.list.typ())
	case s.object != nil && s.list == nil && !scalars && !s.object.hasKeysThatAreData():
		return types.StructOf(s.object.schema()...)
	case s.list != nil || s.object != nil:
		return types.JSON
	}
	if t := s.scalar.Type(); t.Kind != types.String || !s.bare {
		return t
	}
	return types.JSON
}

// hasKeysThatAreData reports whether the keys look like data rather than field names.
func (f *keyShapes) hasKeysThatAreData() bool {
	return f.truncated || len(f.names) == 0 || len(f.names) > maxFields && f.values < f.rows*len(f.names)/rareFields
}
