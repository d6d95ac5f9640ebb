// Package rowstore holds the rows that an operator must keep: in memory (Buffer) or
// hash-partitioned on disk (Partitions). AccountAndCheckSpill decides when to move from one to the
// other. None of the types is safe for concurrent use.
package rowstore

import "github.com/rainsql/rainsql/exec/op"

// MinBytesBeforeSpill returns the number of bytes that an operator may hold even when other
// operators have exhausted the budget. Without this minimum it would spill after every batch.
func MinBytesBeforeSpill(env *op.Env) int64 {
	const least, most = 64 << 10, 4 << 20
	return max(least, min(most, env.Memory.Limit()/32))
}

// AccountAndCheckSpill sets an operator's memory usage to the given number of bytes, and reports
// whether the operator should spill. Spilling starts below the limit, to leave memory for operators
// that cannot spill.
func AccountAndCheckSpill(env *op.Env, a *op.Account, bytes int64) bool {
	err := a.Set(bytes)
	if env.SpillAt > 0 {
		return bytes >= env.SpillAt
	}
	if bytes < MinBytesBeforeSpill(env) {
		return false
	}
	limit := env.Memory.Limit()
	return err != nil || env.Memory.IsUnderPressure() || limit > 0 && env.Memory.Used() > limit-limit/4
}
