package expr

import (
	"hash/maphash"
	"math"
)

// An Index maps expression hashes to positions in a list, so that duplicates can be found without
// comparing every pair. The zero value is an empty index.
type Index struct {
	seed      maphash.Seed
	positions map[uint64][]int
}

// Candidates returns the positions at which expression lists equal to exprs were added. The result
// may include false positives.
func (x *Index) Candidates(exprs ...Expr) []int {
	if x.positions == nil {
		return nil
	}
	return x.positions[x.hash(exprs)]
}

// Add records the position of a list of expressions.
func (x *Index) Add(position int, exprs ...Expr) {
	if x.positions == nil {
		x.seed, x.positions = maphash.MakeSeed(), map[uint64][]int{}
	}
	h := x.hash(exprs)
	x.positions[h] = append(x.positions[h], position)
}

func (x *Index) hash(exprs []Expr) uint64 {
	var h maphash.Hash
	h.SetSeed(x.seed)
	for _, e := range exprs {
		Walk(e, func(e Expr) bool {
			switch e := e.(type) {
			case *Column:
				maphash.WriteComparable(&h, e.ID)
			case *Call:
				maphash.WriteComparable(&h, e.Fn)
			case *Literal:
				hashValue(&h, e.Value)
			}
			return true
		})
	}
	return h.Sum64()
}

func hashValue(h *maphash.Hash, v any) {
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			hashValue(h, element)
		}
	case []byte:
		maphash.WriteComparable(h, string(v))
	case float64:
		if !math.IsNaN(v) { // NaN constants compare equal here, but would hash to random values
			maphash.WriteComparable(h, v)
		}
	default:
		maphash.WriteComparable(h, v)
	}
}
