package registry

import (
	"path/filepath"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
)

// LocalFallback returns the local path to use for a bare name if the store has no such file. For
// any other path, it returns the path unchanged and false.
func LocalFallback(path string) (string, bool) {
	if !connect.IsStored(path) {
		return path, false
	}
	return "./" + path, true
}

// IsRelative reports whether the meaning of a path depends on the working directory.
func IsRelative(path string) bool {
	name, err := connect.LocalPath(path)
	return connect.IsLocal(path) && err == nil && !filepath.IsAbs(name)
}

// Absolute returns a form of the path that depends on neither the working directory nor the home
// directory. If the path's connector has no such form, it returns the path unchanged and false.
func Absolute(path string) (string, bool) {
	name, err := connect.LocalPath(path)
	if !connect.IsLocal(path) || err != nil {
		return path, false
	}
	full, _ := filepath.Abs(name) // if this fails, opening the file will fail too
	return full, true
}

// Identity returns a canonical form of the path, with symbolic links resolved.
func Identity(path string) string {
	if !connect.IsLocal(path) {
		return path
	}
	return local.ResolvedPath(strings.TrimPrefix(path, "file://"))
}
