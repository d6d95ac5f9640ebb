package analyze

import (
	"hash/maphash"
	"math"

	"github.com/rainsql/rainsql/expr"
)

// exprIndex maps the hash of expressions to positions in a list, so that finding a duplicate does not
// compare every pair. The zero value is empty.
type exprIndex struct {
	seed      maphash.Seed
	positions map[uint64][]int
}

// candidates returns the positions that were added with equal expressions, and possibly others.
func (x *exprIndex) candidates(exprs ...expr.Expr) []int {
	if x.positions == nil {
		return nil
	}
	return x.positions[x.hash(exprs)]
}

func (x *exprIndex) add(position int, exprs ...expr.Expr) {
	if x.positions == nil {
		x.seed, x.positions = maphash.MakeSeed(), map[uint64][]int{}
	}
	h := x.hash(exprs)
	x.positions[h] = append(x.positions[h], position)
}

func (x *exprIndex) hash(exprs []expr.Expr) uint64 {
	var h maphash.Hash
	h.SetSeed(x.seed)
	for _, e := range exprs {
		expr.Walk(e, func(e expr.Expr) bool {
			switch e := e.(type) {
			case *expr.Column:
				maphash.WriteComparable(&h, e.ID)
			case *expr.Call:
				maphash.WriteComparable(&h, e.Fn)
			case *expr.Literal:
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
		if !math.IsNaN(v) { // NaNs are equal as constants, but hash randomly
			maphash.WriteComparable(h, v)
		}
	default:
		maphash.WriteComparable(h, v)
	}
}
