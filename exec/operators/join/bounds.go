package join

import (
	"math"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/expr/vec"
)

// KeyBounds passes the values of an integer join key from the build side to a scan on the probe
// side. Least and Most receive the minimum and maximum key. Least also receives the set of all
// keys.
type KeyBounds struct {
	Key         int // index of the join key
	Least, Most *connect.Bound
}

// maxRowsForKeySet is the number of build rows above which only the range of the keys is published.
// A larger set would not fit in the cache, and would cost about as much to probe as the join.
const maxRowsForKeySet = 1 << 20

// A keyBoundsBuilder accumulates a KeyBounds while the build side is read.
type keyBoundsBuilder struct {
	*KeyBounds
	from, to int64
	keys     [][]int64 // by batch; nil once there are too many
	count    int       // total number of keys
}

// SetKeyBounds makes the join set the bounds once it has read its build side. The join must receive
// the entire build side. SetKeyBounds must be called before Open.
func (j *Join) SetKeyBounds(bounds []*KeyBounds) {
	for _, b := range bounds {
		j.keyBounds = append(j.keyBounds, keyBoundsBuilder{b, math.MaxInt64, math.MinInt64, [][]int64{}, 0})
	}
}

// recordKeys adds a batch of build keys to the bounds.
func (j *Join) recordKeys(keys []arrow.Array) {
	for i := range j.keyBounds {
		r := &j.keyBounds[i]
		column := keys[r.Key]
		from, to, ok := hashtable.IntegerBounds(column)
		if !ok {
			from, to = math.MinInt64, math.MaxInt64
		}
		r.from, r.to = min(r.from, from), max(r.to, to)
		if !ok || r.keys == nil || r.count+column.Len() > maxRowsForKeySet {
			r.keys, r.count = nil, 0
			continue
		}
		r.count += column.Len()
		switch column.DataType().ID() {
		case arrow.INT8:
			r.keys = appendKeys[int8](r.keys, column)
		case arrow.INT16:
			r.keys = appendKeys[int16](r.keys, column)
		case arrow.INT32, arrow.DATE32:
			r.keys = appendKeys[int32](r.keys, column)
		default:
			r.keys = appendKeys[int64](r.keys, column)
		}
	}
}

func appendKeys[T int8 | int16 | int32 | int64](batches [][]int64, column arrow.Array) [][]int64 {
	null, keys := vec.ValidityOf(column), make([]int64, 0, column.Len())
	for i, v := range vec.Values[T](column) {
		if null.Valid(i) {
			keys = append(keys, int64(v))
		}
	}
	return append(batches, keys)
}

// recordedKeyBytes returns the memory that recordKeys holds.
func (j *Join) recordedKeyBytes() (n int64) {
	for _, r := range j.keyBounds {
		n += 8 * int64(r.count)
	}
	return n
}

// dropRecordedKeys discards the set of keys, so that only their range is published.
func (j *Join) dropRecordedKeys() {
	for i := range j.keyBounds {
		if len(j.keyBounds[i].keys) > 0 {
			j.keyBounds[i].keys, j.keyBounds[i].count = nil, 0
		}
	}
}

// publishKeyBounds sets the bounds. It sets no bounds if the build side is empty, because the join
// then needs no probe rows.
func (j *Join) publishKeyBounds() {
	for _, r := range j.keyBounds {
		if j.spilled != nil || r.from > r.to {
			continue
		}
		if r.keys != nil {
			r.Least.SetKeys(connect.NewKeySet(r.from, r.to, r.keys...))
		}
		r.Least.Tighten(r.from)
		r.Most.Tighten(r.to)
	}
	j.keyBounds = nil
}
