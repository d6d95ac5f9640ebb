//go:build !race

// Package race reports whether the race detector is enabled, so that tests that are not worth
// running under it can be skipped.
package race

// Enabled reports whether the race detector is enabled.
const Enabled = false
