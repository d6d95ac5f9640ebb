package sdfs

import (
	"os"
	"path/filepath"
)

// Exists reports whether a directory holds a store, without opening or creating it.
func Exists(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, formatName))
	return err == nil
}
