package postgres

import (
	"encoding/binary"
	"slices"

	"github.com/rainsql/rainsql/internal/errkind"
)

// A split that carries changes contains the changed rows themselves. It consists of changesTag, the
// number of columns as a varint, the column names, and the rows. A row is a byte that is 1 for a
// deletion and 0 for an insertion, followed by one value for each column. A name or value is its
// length plus one as a varint, followed by its bytes. NULL is the varint 0.

const changesTag = 'C'

func isChanges(data []byte) bool { return len(data) > 0 && data[0] == changesTag }

func changesHeader(names []string) []byte {
	dst := binary.AppendUvarint([]byte{changesTag}, uint64(len(names)))
	for _, name := range names {
		dst = appendValue(dst, append([]byte{}, name...))
	}
	return dst
}

func appendChange(dst []byte, values [][]byte, isDeleted bool) []byte {
	if dst = append(dst, 0); isDeleted {
		dst[len(dst)-1] = 1
	}
	for _, v := range values {
		dst = appendValue(dst, v)
	}
	return dst
}

func appendValue(dst, value []byte) []byte {
	if value == nil {
		return append(dst, 0)
	}
	return append(binary.AppendUvarint(dst, uint64(len(value))+1), value...)
}

var errInvalidChanges = errkind.Internal.New("internal: invalid split of PostgreSQL changes")

// decodeChanges calls the given function for each row in a split, passing it the values of the
// named columns.
func decodeChanges(data []byte, names []string, visit func(values [][]byte, isDeleted bool) error) error {
	count, n := binary.Uvarint(data[1:])
	if n <= 0 || count > uint64(len(data)) {
		return errInvalidChanges
	}
	all, selected, positions := make([][]byte, count), make([][]byte, len(names)), make([]int, len(names))
	data, err := cutValues(data[1+n:], all)
	for i, name := range names {
		if positions[i] = slices.IndexFunc(all, func(b []byte) bool { return string(b) == name }); positions[i] < 0 {
			return errInvalidChanges
		}
	}
	for err == nil && len(data) > 0 {
		isDeleted := data[0] == 1
		if data, err = cutValues(data[1:], all); err != nil {
			break
		}
		for i, at := range positions {
			selected[i] = all[at]
		}
		err = visit(selected, isDeleted)
	}
	return err
}

func cutValues(data []byte, values [][]byte) (rest []byte, _ error) {
	for i := range values {
		size, n := binary.Uvarint(data)
		if n <= 0 || size > uint64(len(data)-n)+1 {
			return nil, errInvalidChanges
		}
		if data, values[i] = data[n:], nil; size > 0 {
			values[i], data = data[:size-1], data[size-1:]
		}
	}
	return data, nil
}
