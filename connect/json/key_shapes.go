package json

import (
	"slices"

	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// maxTypeDepth is how far nested values become LIST and STRUCT; what lies
// deeper is JSON.
const maxTypeDepth = 64

// An object with more than maxFields keys, of which an object has one in rareFields on average, has data in its keys, such as
// ids: it is JSON and not a STRUCT.
const maxFields, rareFields = 100, 10

// valueShape gathers what the values of a key look like, over the sample.
type valueShape struct {
	scalar infer.ColumnGuess
	bare   bool        // some scalars stood without quotes
	quoted bool        // some stood in quotes
	list   *valueShape // of the elements, if there were arrays
	object *keyShapes
	deep   bool // some were nested too deep for a type
}

// keyShapes are the keys of objects in the order in which they were first seen.
type keyShapes struct {
	names  []string
	shapes []*valueShape
	index  map[string]int
	next   int // the key that is expected
	values int // of all keys
	rows   int

	room      *keyBudget // shared by all objects of a sample
	depth     int        // 0 for the keys of rows
	truncated bool       // some keys were not recorded
}

// maxNestedKeys bounds the memory of a sample: a key takes a few bytes in the file and hundreds
// here. A key counts once for each level of nesting, because every enclosing type repeats it.
// Objects with keys beyond the limit have the type JSON.
const maxNestedKeys = 200_000

// keyBudget limits the keys that a sample records.
type keyBudget struct {
	left int   // of maxNestedKeys
	keys int   // recorded so far, at any depth
	err  error // the process has no memory for more
}

// take reports whether another key may be recorded at a depth.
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

// newFields returns the shapes for the keys of rows.
func newFields() *keyShapes {
	return &keyShapes{index: map[string]int{}, room: &keyBudget{left: maxNestedKeys}}
}

// objectShapes returns the shapes for the keys of the values that are objects.
func (s *valueShape) objectShapes(room *keyBudget, depth int) *keyShapes {
	if s.object == nil {
		s.object = &keyShapes{index: map[string]int{}, room: room, depth: depth}
	}
	return s.object
}

// add records the value of a key.
func (f *keyShapes) add(name, b []byte, t token, depth int) {
	if s := f.shapeOf(name); s != nil {
		s.add(b, t, depth, f.room)
	}
}

// shapeOf returns the shape of a key, or nil if there is no room for another key.
func (f *keyShapes) shapeOf(name []byte) *valueShape {
	if f.next < len(f.names) && f.names[f.next] == string(name) { // objects tend to have their keys in the same order
		f.next++
		return f.shapes[f.next-1]
	}
	i, ok := f.index[string(name)]
	f.next = i + 1
	if !ok {
		if len(f.names) == scan.MaxColumns || !f.room.take(f.depth) {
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

// schemaFrom is schema with the types of known columns, which come first. unseen tells of which there was no value.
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

// notices tell of keys whose times lose digits, unless their types are given.
func (f *keyShapes) notices(given types.Schema) (list []string) {
	for i, n := range f.names {
		if _, ok, _ := given.Index(n); !ok && f.shapes[i].list == nil && f.shapes[i].object == nil && f.shapes[i].scalar.LosesDigits() {
			list = append(list, infer.LostDigitsNotice(n))
		}
	}
	return list
}

func (s *valueShape) seen() bool { return s.list != nil || s.object != nil || s.scalar.Seen() }

// add notes a value, a token of b that has been checked.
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

// isNotFinite reports the texts by which files have the numbers that JSON lacks.
func isNotFinite(v []byte) bool {
	switch string(v) {
	case "NaN", "inf", "-inf":
		return true
	}
	return false
}

// typ returns the narrowest type for all values seen. Values of several kinds, objects without any key and those with data in their keys are JSON.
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

// hasKeysThatAreData reports an object whose keys are no names of fields.
func (f *keyShapes) hasKeysThatAreData() bool {
	return f.truncated || len(f.names) == 0 || len(f.names) > maxFields && f.values < f.rows*len(f.names)/rareFields
}
