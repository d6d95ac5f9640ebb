package registry

import (
	"path/filepath"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
)

// LocalFallback returns the local path that a bare name means if the store has no such file. Other
// paths are unambiguous, and are returned unchanged with false.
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

// Absolute returns a path in a form that depends on neither the working directory nor the home
// directory. It returns the path and false if its connector has no such forms.
func Absolute(path string) (string, bool) {
	name, err := connect.LocalPath(path)
	if !connect.IsLocal(path) || err != nil {
		return path, false
	}
	full, _ := filepath.Abs(name) // without a working directory, opening the file fails
	return full, true
}

// Identity returns the same string for all spellings of a path, through symbolic links too.
func Identity(path string) string {
	if !connect.IsLocal(path) {
		return path
	}
	return local.ResolvedPath(strings.TrimPrefix(path, "file://"))
}
