package join

import (
	"math"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/internal/hashtable"
)

// KeyBounds tell a scan on the probe side between which values the build side has an integer key.
type KeyBounds struct {
	Key         int // of the join
	Least, Most *connect.Bound
}

// keyBoundsBuilder is a KeyBounds while the build side comes in.
type keyBoundsBuilder struct {
	*KeyBounds
	from, to int64
}

// SetKeyBounds has the join set bounds once it has read its build side, which must be all of it. It is called before Open.
func (j *Join) SetKeyBounds(bounds []*KeyBounds) {
	for _, b := range bounds {
		j.told = append(j.told, keyBoundsBuilder{b, math.MaxInt64, math.MinInt64})
	}
}

// noteKeyRange sees the keys of build rows.
func (j *Join) noteKeyRange(keys []arrow.Array) {
	for i := range j.told {
		r := &j.told[i]
		if from, to, ok := hashtable.IntegerBounds(keys[r.Key]); ok {
			r.from, r.to = min(r.from, from), max(r.to, to)
		} else {
			r.from, r.to = math.MinInt64, math.MaxInt64
		}
	}
}

// publishKeyBounds sets the bounds. Without build rows there are none: the join needs no probe rows then.
func (j *Join) publishKeyBounds() {
	for _, r := range j.told {
		if j.aside == nil && r.from <= r.to {
			r.Least.Tighten(r.from)
			r.Most.Tighten(r.to)
		}
	}
}
