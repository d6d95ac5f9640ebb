//go:build !linux

package local

import "os"

// copyExtended does nothing. Extended attributes are copied only on Linux.
func copyExtended(*os.File, string) {}
