//go:build !unix

package connlimit

// maxOpenFiles returns a large number: Windows has no small limit on handles.
func maxOpenFiles() int { return 1 << 20 }
