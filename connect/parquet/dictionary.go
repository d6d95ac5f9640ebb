package parquet

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

const (
	dictBytes       = 1 << 20 // maximum size of a dictionary
	dictTrialValues = 16 << 10
)

// dictionary assigns codes to the distinct values of a chunk. It is an open-addressing hash table
// over the values in their stored form.
type dictionary struct {
	data   []byte  // the values in dictionary page format
	ends   []int32 // end offset of each value in the data field; only for byte arrays
	nums   []uint64
	table  []int32 // code plus 1; 0 marks a free slot
	count  int
	closed bool // set if any finished page refers to the dictionary
}

func newDictionary() *dictionary { return &dictionary{table: make([]int32, 1<<8)} }

// number returns the code of a 4- or 8-byte value.
func (d *dictionary) number(v uint64, size int) (code int32, fresh bool) {
	mask := uint64(len(d.table) - 1)
	h := v * 0x9E3779B97F4A7C15
	for i := h ^ h>>32; ; i++ {
		c := d.table[i&mask]
		if c == 0 {
			d.table[i&mask] = int32(d.count) + 1
			break
		}
		if d.nums[c-1] == v {
			return c - 1, false
		}
	}
	d.nums = append(d.nums, v)
	if size == 4 {
		d.data = binary.LittleEndian.AppendUint32(d.data, uint32(v))
	} else {
		d.data = binary.LittleEndian.AppendUint64(d.data, v)
	}
	return d.countValue(), true
}

// text returns the code of a byte array value.
func (d *dictionary) text(v []byte, fixed bool) (code int32, fresh bool) {
	mask := uint64(len(d.table) - 1)
	h := xxh3.Hash(v)
	for i := h; ; i++ {
		c := d.table[i&mask]
		if c == 0 {
			d.table[i&mask] = int32(d.count) + 1
			break
		}
		if d.nums[c-1] == h && string(d.value(c-1, fixed)) == string(v) {
			return c - 1, false
		}
	}
	if !fixed {
		d.data = binary.LittleEndian.AppendUint32(d.data, uint32(len(v)))
	}
	d.data = append(d.data, v...)
	d.ends = append(d.ends, int32(len(d.data)))
	d.nums = append(d.nums, h)
	return d.countValue(), true
}

// value returns the bytes for a code, without the length prefix.
func (d *dictionary) value(code int32, fixed bool) []byte {
	from := int32(0)
	if code > 0 {
		from = d.ends[code-1]
	}
	if !fixed {
		from += 4
	}
	return d.data[from:d.ends[code]]
}

// countValue counts a new value, grows the table if necessary, and returns the value's code.
func (d *dictionary) countValue() int32 {
	d.count++
	if d.count*2 > len(d.table) {
		d.table = make([]int32, len(d.table)*4)
		mask := uint64(len(d.table) - 1)
		for c, v := range d.nums {
			i := v
			if d.ends == nil {
				h := v * 0x9E3779B97F4A7C15
				i = h ^ h>>32
			}
			for d.table[i&mask] != 0 {
				i++
			}
			d.table[i&mask] = int32(c) + 1
		}
	}
	return int32(d.count) - 1
}

// expand appends the values for the given codes to dst in plain encoding.
func (d *dictionary) expand(dst []byte, codes []int32, e meta.Element) []byte {
	size := int32(8)
	if e.Physical == meta.Int32 || e.Physical == meta.Float {
		size = 4
	}
	for _, c := range codes {
		from, to := c*size, (c+1)*size
		if d.ends != nil {
			from, to = 0, d.ends[c]
			if c > 0 {
				from = d.ends[c-1]
			}
		}
		dst = append(dst, d.data[from:to]...)
	}
	return dst
}
