//go:build !linux

package turns

// lowerPriority does nothing, because per-thread priorities are supported only on Linux.
func lowerPriority() {}
