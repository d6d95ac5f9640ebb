package simd

// hasVectors returns true, because every arm64 CPU has NEON.
func hasVectors() bool { return true }
