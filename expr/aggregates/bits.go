package aggregates

import (
	"github.com/rainsql/rainsql/expr/types"
)

func bitEntries() []*Function {
	entry := func(name, description, result string, op func(a, b int64) int64) *Function {
		return numericAggregate[int64]{
			numbers: 2,
			ofRow:   func(x, _ int64) numericState[int64] { return numericState[int64]{1, x} },
			merge:   func(s *numericState[int64], o numericState[int64]) { s[0], s[1] = s[0]+o[0], op(s[1], o[1]) },
			result:  func(s numericState[int64]) (int64, bool) { return s[1], true },
		}.configure(agg(name, description, name+"(x)", result, "INT -> INT"), types.INT)
	}
	return []*Function{
		entry("bit_and", "bitwise AND of all values", "0", func(a, b int64) int64 { return a & b }).ignoreDistinct(),
		entry("bit_or", "bitwise OR of all values", "3", func(a, b int64) int64 { return a | b }).ignoreDistinct(),
		entry("bit_xor", "bitwise exclusive OR of all values", "0", func(a, b int64) int64 { return a ^ b }),
	}
}
