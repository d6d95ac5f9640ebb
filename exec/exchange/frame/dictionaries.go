package frame

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

// Limits on the number and total size of the dictionaries that each end caches. The encoder chooses
// which ones to evict and notifies the decoder.
const (
	maxDictionaries    = 64
	maxDictionaryBytes = 64 << 20
)

// sentDictionaries is the encoder's view of the decoder's dictionary cache.
type sentDictionaries struct {
	all   []*sentDictionary
	bytes int64
	frame int64 // sequence number of the frame being encoded
}

// A sentDictionary is a dictionary that the encoder has seen. It retains the values, so that their
// address cannot be reused by another dictionary.
type sentDictionary struct {
	values arrow.Array
	slot   int // cache slot, the same at both ends
	sent   bool
	rows   int // number of rows that used this dictionary before it was sent
	bytes  int64
	frame  int64 // last frame that used this dictionary
}

// find returns the entry for the dictionary of array d, or nil if the rows should be sent as views.
// A dictionary is not sent until it has been used by as many rows as it has values. This policy
// sends at most twice as much data as the optimal choice would.
func (t *sentDictionaries) find(p *framePreparation, d *array.Dictionary) *sentDictionary {
	values := d.Dictionary()
	if d.Len() == 0 || values.Len() == 0 || countNulls(values) > 0 {
		return nil
	}
	k := t.lookup(values)
	if k == nil {
		k = t.add(p, values)
	}
	if k == nil {
		return nil
	}
	k.frame = t.frame
	if k.rows = min(k.rows+d.Len(), values.Len()); !k.sent && k.rows < values.Len() {
		return nil
	}
	return k
}

func (t *sentDictionaries) lookup(values arrow.Array) *sentDictionary {
	for _, k := range t.all {
		if vec.SameValues(k.values, values) {
			return k
		}
	}
	return nil
}

// add adds a new dictionary, evicting others if necessary. The dictionaries of the current frame
// cannot be evicted. If they leave too little space, add returns nil.
func (t *sentDictionaries) add(p *framePreparation, values arrow.Array) *sentDictionary {
	// Compute an upper bound on the encoded size.
	bytes := vec.Bytes(values) + int64(values.Len())*16 + int64(len(values.Data().Buffers()))*8 + 64
	if bytes > maxDictionaryBytes || values.Len() > MaxRows {
		return nil
	}
	for len(t.all) >= maxDictionaries || t.bytes+bytes > maxDictionaryBytes {
		oldest := -1
		for i, k := range t.all {
			if k.frame != t.frame && (oldest < 0 || k.frame < t.all[oldest].frame) {
				oldest = i
			}
		}
		if oldest < 0 {
			return nil
		}
		k := t.all[oldest]
		if k.sent {
			p.forget = append(p.forget, k.slot)
		}
		t.bytes -= k.bytes
		k.values.Release()
		t.all = append(t.all[:oldest], t.all[oldest+1:]...)
	}
	values.Retain()
	k := &sentDictionary{values: values, slot: t.freeSlot(), bytes: bytes}
	t.all, t.bytes = append(t.all, k), t.bytes+bytes
	return k
}

// freeSlot returns an unused slot.
func (t *sentDictionaries) freeSlot() int {
	var taken [maxDictionaries]bool
	for _, k := range t.all {
		taken[k.slot] = true
	}
	slot := 0
	for taken[slot] {
		slot++
	}
	return slot
}

func (t *sentDictionaries) release() {
	for _, k := range t.all {
		k.values.Release()
	}
	*t = sentDictionaries{frame: t.frame}
}

// A dictionaryCache holds a decoder's dictionaries by slot. The values own their memory.
type dictionaryCache struct {
	slots [maxDictionaries]struct {
		values *array.Data
		of     *columnLayout // type of the values
		bytes  int64
	}
	bytes int64
}

func (h *dictionaryCache) forget(slot int) bool {
	s := &h.slots[slot]
	if s.values == nil {
		return false
	}
	s.values.Release()
	h.bytes -= s.bytes
	s.values, s.of, s.bytes = nil, nil, 0
	return true
}

func (h *dictionaryCache) release() {
	for i := range h.slots {
		h.forget(i)
	}
}
