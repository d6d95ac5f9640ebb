package json

import (
	"encoding/binary"

	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/text"
)

// wantedObject describes, by key, which values to extract from the objects at one position in a
// row.
type wantedObject struct {
	keys   map[string]*wantedKey
	first  wantedKey // sentinel that precedes the first key
	closed bool      // if set, an unknown key is an error unless its value is null
	path   string
}

// wantedKey is a key of an object. Objects tend to have the same keys in the same order, so each
// key records the keys that recently followed it. The reader tries those keys before it falls back
// to a map lookup.
type wantedKey struct {
	name        string
	wanted      *valueNode // nil if the value is skipped
	novel       bool       // the key is unknown and causes an error
	next, other *wantedKey // the two keys that most recently followed this key

	text  string    // the key's raw text, including quotes and colon; empty if the key is not predicted
	words [2]uint64 // the first bytes of the text field
	masks [2]uint64 // masks that select the valid bits of the words field
}

// maxCachedKeys limits the number of keys that are cached for one object position.
const maxCachedKeys = 4096

func newObject(path string, refuseUnknownKeys bool) *wantedObject {
	return &wantedObject{keys: map[string]*wantedKey{}, closed: refuseUnknownKeys, path: path}
}

// addKey returns the key with the given name, adding it if necessary.
func (o *wantedObject) addKey(name string) *wantedKey {
	k := o.keys[name]
	if k == nil {
		k = &wantedKey{name: name}
		o.keys[name] = k
	}
	return k
}

// addNode adds node n to the list of nodes that receive the values of a key.
func (o *wantedObject) addNode(name string, n *valueNode) {
	k := o.addKey(name)
	n.more, k.wanted = k.wanted, n
}

// matches reports whether the text starts with the key. The text must be at least 16 bytes long.
func (k *wantedKey) matches(text []byte) bool {
	head, tail := binary.LittleEndian.Uint64(text), binary.LittleEndian.Uint64(text[8:16])
	return k != nil && (head^k.words[0])&k.masks[0]|(tail^k.words[1])&k.masks[1] == 0 &&
		(len(k.text) <= 16 || len(k.text) <= len(text) && string(text[16:len(k.text)]) == k.text[16:]) && k.text != ""
}

// setExpectedText records the raw text of the key for later comparisons.
func (k *wantedKey) setExpectedText(text []byte) {
	if k.text != "" {
		return
	}
	k.text = string(text)
	var padded [16]byte
	copy(padded[:], text)
	for i := range k.words {
		k.words[i] = binary.LittleEndian.Uint64(padded[8*i:])
		k.masks[i] = 1<<(8*min(8, max(0, len(text)-8*i))) - 1
	}
}

// findKey returns the key that starts at p and the offset of its value, or -1 if the syntax is
// invalid. The argument named last is the previous key.
func (w *walker) findKey(o *wantedObject, last *wantedKey, p int) (k *wantedKey, at int) {
	rest := w.padded[p:]
	if k = last.next; k.matches(rest) {
		return k, p + len(k.text)
	}
	if k = last.other; k.matches(rest) {
		last.next, last.other = k, last.next
		return k, p + len(k.text)
	}
	if rest[0] != '"' {
		return nil, -1
	}
	at, escaped := w.stringEnd(p)
	if at < 0 {
		return nil, -1
	}
	name := w.data[p+1 : at-1]
	if escaped {
		name = text.AppendUnescapedJSON(nil, name)
	}
	k = o.keys[string(name)]
	if k == nil {
		k = &wantedKey{name: string(name), novel: o.closed}
		if len(o.keys) < maxCachedKeys && !k.novel {
			o.keys[k.name] = k
		}
	}
	if w.padded[at] == ':' && !escaped && !k.novel {
		k.setExpectedText(w.data[p : at+1])
		last.next, last.other = k, last.next
	}
	if at = w.skipWhitespace(at); at >= w.end || w.data[at] != ':' {
		return nil, -1
	}
	return k, at + 1
}

// readObject reads an object, starting after its opening brace. It returns the end offset, or -1 if
// the syntax is invalid. Inside a nested column, the argument named within is the struct that
// receives the values.
func (w *walker) readObject(o *wantedObject, within *column.Tree, p int) int {
	data := w.padded
	last := &o.first
	if p = w.skipWhitespace(p); data[p] == '}' && p < w.end {
		return p + 1
	}
	for p < w.end {
		k, at := w.findKey(o, last, p)
		if at < 0 {
			return -1
		}
		at = w.skipWhitespace(at)
		switch n := k.wanted; {
		case n == nil:
			if k.novel && data[at] != 'n' { // a null value would not add a column
				w.novel = o.path + k.name
			}
			p = w.skipValue(at)
		case within != nil:
			p = w.replaceNested(n, within.Len, at)
		default:
			p = w.readValue(n, at)
		}
		if p < 0 {
			return -1
		}
		p = w.skipWhitespace(p)
		switch {
		case p >= w.end:
			return -1
		case data[p] == '}':
			return p + 1
		case data[p] != ',':
			return -1
		}
		p = w.skipWhitespace(p + 1)
		last = k
	}
	return -1
}
