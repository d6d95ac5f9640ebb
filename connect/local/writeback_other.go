//go:build !linux

package local

import "os"

// beginWriteback does nothing. This platform has no equivalent of sync_file_range.
func beginWriteback(*os.File, int64, int64) {}
