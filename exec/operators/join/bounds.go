package join

import (
	"math"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/internal/hashtable"
)

// KeyBounds passes the value range of an integer join key from the build side to a scan on the
// probe side.
type KeyBounds struct {
	Key         int // index of the join key
	Least, Most *connect.Bound
}

// A keyBoundsBuilder accumulates a KeyBounds while the build side is read.
type keyBoundsBuilder struct {
	*KeyBounds
	from, to int64
}

// SetKeyBounds makes the join set the bounds once it has read its build side. The join must receive
// the entire build side. SetKeyBounds must be called before Open.
func (j *Join) SetKeyBounds(bounds []*KeyBounds) {
	for _, b := range bounds {
		j.keyBounds = append(j.keyBounds, keyBoundsBuilder{b, math.MaxInt64, math.MinInt64})
	}
}

// recordKeyRange extends the key ranges with a batch of build keys.
func (j *Join) recordKeyRange(keys []arrow.Array) {
	for i := range j.keyBounds {
		r := &j.keyBounds[i]
		if from, to, ok := hashtable.IntegerBounds(keys[r.Key]); ok {
			r.from, r.to = min(r.from, from), max(r.to, to)
		} else {
			r.from, r.to = math.MinInt64, math.MaxInt64
		}
	}
}

// publishKeyBounds sets the bounds. It sets no bounds if the build side is empty, because the join
// then needs no probe rows.
func (j *Join) publishKeyBounds() {
	for _, r := range j.keyBounds {
		if j.spilled == nil && r.from <= r.to {
			r.Least.Tighten(r.from)
			r.Most.Tighten(r.to)
		}
	}
}
