package arrowipc

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// dictFields finds all fields that use the dictionary with the given ID, including nested fields,
// and appends them to a list.
func dictFields(fields []*field, id int64, to []*field) []*field {
	for _, f := range fields {
		if f.dict != nil && f.dict.id == id {
			to = append(to, f)
		}
		to = dictFields(f.children, id, to)
	}
	return to
}

// loadDictionaries reads the dictionaries that are needed for the requested columns of a file.
func (r *reader) loadDictionaries() error {
	r.dicts = map[int64]arrow.Array{}
	for _, b := range r.src.dicts {
		m, err := readMessage(r.in, b.off)
		if err != nil {
			return err
		}
		if m == nil || m.kind != dictionaryMessage {
			return errors.New("the index points to a message that is not a dictionary")
		}
		if err := r.addDictionary(m, false); err != nil {
			return err
		}
	}
	return nil
}

// addDictionary reads a dictionary or a dictionary delta if a requested column needs it. Only
// streams may replace a dictionary.
func (r *reader) addDictionary(m *message, replace bool) error {
	id, delta := m.header.Int64(0, 0), m.header.Bool(2)
	var wanted []*field
	for i, f := range r.src.cols {
		if r.wanted[i] {
			wanted = append(wanted, f)
		}
	}
	users := dictFields(wanted, id, nil)
	if len(users) == 0 {
		return m.buf.Err()
	}
	h, err := newBatchHead(m, m.header.Table(1))
	if err != nil {
		return err
	}
	values := *users[0] // the same field without dictionary encoding
	values.dict = nil
	l := &loader{batchHead: h, mem: r.scan.Alloc, dicts: r.dicts, expansion: r.expansion}
	defer l.close()
	if _, err := l.readBody(r.in, []*field{&values}, []bool{true}); err != nil {
		return err
	}
	raw, err := l.load(&values, -1)
	if err != nil {
		return fmt.Errorf("dictionary of column %q: %w", values.name, err)
	}
	defer raw.release()
	if raw.n > maxElements {
		return fmt.Errorf("the dictionary of column %q has more than %d values", values.name, maxElements)
	}
	a, err := fieldRows{raw, 0, raw.n}.array(r.scan.Alloc, false)
	if err != nil {
		return err
	}
	if !delta {
		r.expansion.Retire(r.dictBytes[id])
		r.dictBytes[id] = 0
	}
	r.dictBytes[id] += l.expanded
	old := r.dicts[id]
	switch {
	case old != nil && delta:
		defer a.Release()
		defer old.Release()
		if old.Len()+a.Len() > maxElements {
			r.dicts[id] = nil
			return fmt.Errorf("the dictionary of column %q has more than %d values", values.name, maxElements)
		}
		r.dicts[id], err = vec.Concat(r.scan.Alloc, []arrow.Array{old, a})
		if err != nil {
			delete(r.dicts, id)
		}
		return err
	case old != nil && !replace:
		a.Release()
		return fmt.Errorf("column %q has a duplicate dictionary", values.name)
	case old != nil:
		old.Release()
	}
	r.dicts[id] = a
	return nil
}
