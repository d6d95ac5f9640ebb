//go:build !race

// Package race reports whether the race detector is enabled, so that tests can skip work that is
// not worth running under it.
package race

// Enabled reports whether the race detector is enabled.
const Enabled = false
