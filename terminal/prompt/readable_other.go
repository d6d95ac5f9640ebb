//go:build !unix

package prompt

import "os"

// isReadable reports whether a read is known not to block.
func isReadable(*os.File) bool { return false }
