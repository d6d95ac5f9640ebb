package connect

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// IsLocal reports whether a path in a query refers to a local file, that is, whether it starts with
// ./, ../, /, ~ or file://. On Windows, a path that starts with a drive such as C: is also local,
// and \ is equivalent to /.
func IsLocal(path string) bool {
	if filepath.VolumeName(path) != "" {
		return true
	}
	path = filepath.ToSlash(path)
	if path == "." || path == ".." || path == "~" {
		return true
	}
	for _, p := range []string{"./", "../", "/", "~/", "file://"} {
		if strings.HasPrefix(path, p) {
			return true
		}
	}
	return false
}

// IsExternal reports whether a path in a query is the URL of an external system, such as
// https://example.org/a.csv.
func IsExternal(path string) bool { return strings.Contains(path, "://") && !IsLocal(path) }

// IsStored reports whether a path in a query refers to a file in the store.
func IsStored(path string) bool { return !IsLocal(path) && !IsExternal(path) }

// LocalPath converts a local path in a query to an operating system path.
func LocalPath(path string) (string, error) {
	if rest, ok := strings.CutPrefix(path, "file://"); ok {
		return filepath.ToSlash(rest), nil
	}
	path = filepath.ToSlash(path)
	if path == "~" || strings.HasPrefix(path, "~/") {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", &Error{File: path, Msg: "cannot determine the home directory: " + err.Error()}
		}
		return filepath.ToSlash(filepath.Join(home, strings.TrimPrefix(path, "~"))), nil
	}
	return path, nil
}

// HasPattern reports whether a path contains any of the glob characters *, ?, [ or {. It returns
// false for HTTP URLs, in which the server interprets these characters.
func HasPattern(path string) bool { return strings.ContainsAny(path, "*?[{") && !isWebAddress(path) }

func isWebAddress(path string) bool {
	return strings.HasPrefix(path, "https://") || strings.HasPrefix(path, "http://")
}

// FileName returns the part of a path that may end in a file name. For an HTTP URL, it strips the
// query and the fragment.
func FileName(path string) string {
	if isWebAddress(path) {
		if i := strings.IndexAny(path, "?#"); i >= 0 {
			return path[:i]
		}
	}
	return path
}

// sidecarDirs are the metadata directories that other tools create next to their data.
var sidecarDirs = []string{"_delta_log", "_spark_metadata", "_temporary"}

// IsSidecar reports whether a file matched by a glob is a metadata file that another tool wrote
// next to its data, such as _SUCCESS, _metadata or _delta_log/0.json. It always returns false if an
// element of the glob itself starts with an underscore. A leading underscore alone does not make a
// sidecar: _admin.csv is data.
func IsSidecar(pattern, name string) bool {
	parts := strings.Split(name, "/")
	last := len(parts) - 1
	marker := strings.HasPrefix(parts[last], "_") && !strings.Contains(parts[last], ".")
	return (marker ||
		slices.ContainsFunc(parts[:last], func(part string) bool { return slices.Contains(sidecarDirs, part) })) &&
		!slices.ContainsFunc(strings.Split(pattern, "/"), func(part string) bool {
			return strings.HasPrefix(part, "_")
		})
}
