package operators

import "github.com/rainsql/rainsql/exec/op"

// minMemoryBeforeSpill is how much an operator holds at least before it turns to disk, though others have left it no memory: else it would write batch by batch.
func minMemoryBeforeSpill(env *op.Env) int64 {
	const least, most = 64 << 10, 4 << 20
	return max(least, min(most, env.Memory.Limit()/32))
}

// accountAndCheckSpill notes that an operator holds so many bytes, and tells whether it should write to disk. It should before the limit is reached, for other operators
// cannot.
func accountAndCheckSpill(env *op.Env, a *op.Account, bytes int64) bool {
	err := a.Set(bytes)
	if env.SpillAt > 0 {
		return bytes >= env.SpillAt
	}
	if bytes < minMemoryBeforeSpill(env) {
		return false
	}
	limit := env.Memory.Limit()
	return err != nil || env.Memory.IsUnderPressure() || limit > 0 && env.Memory.Used() > limit-limit/4
}
