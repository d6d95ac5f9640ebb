package registry

import (
	"path/filepath"
	"strings"

	"github.com/rainsql/rainsql/connect"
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
	local, err := connect.LocalPath(path)
	return connect.IsLocal(path) && err == nil && !filepath.IsAbs(local)
}

// Absolute returns a path in a form that depends on neither the working directory nor the home
// directory. It returns the path and false if its connector has no such forms.
func Absolute(path string) (string, bool) {
	local, err := connect.LocalPath(path)
	if !connect.IsLocal(path) || err != nil {
		return path, false
	}
	full, _ := filepath.Abs(local) // without a working directory, opening the file fails
	return full, true
}

// Identity returns the same string for all spellings of a path, through symbolic links too.
func Identity(path string) string {
	if !connect.IsLocal(path) {
		return path
	}
	path = strings.TrimPrefix(path, "file://")
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if folder, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(folder, filepath.Base(path))
	}
	return path
}
