package places

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// listDataFiles returns the objects that match a glob. Like a local glob, it skips hidden files,
// sidecar files and directories.
func listDataFiles(ctx context.Context, client external.Client, pattern string) ([]external.FileInfo, error) {
	found, err := client.List(ctx, pattern)
	if err != nil || len(found) == 1 && found[0].Address == pattern {
		return found, err
	}
	directories := map[string]bool{}
	for _, f := range found {
		for dir := parentOf(f.Address); dir != "" && !directories[dir]; dir = parentOf(dir) {
			directories[dir] = true
		}
	}
	return slices.DeleteFunc(found, func(f external.FileInfo) bool {
		isMarker := f.Size == 0 &&
			(directories[f.Address] || path.Ext(f.Address) == "" || strings.HasSuffix(f.Address, "_$folder$"))
		return isMarker || isHidden(pattern, f.Address) || connect.IsSidecar(pattern, f.Address)
	}), nil
}

// isHidden reports whether a path component starts with a dot and the glob does not match that dot
// explicitly.
func isHidden(pattern, name string) bool {
	for component := range strings.SplitSeq(name, "/") {
		if strings.HasPrefix(component, ".") &&
			!slices.ContainsFunc(strings.Split(pattern, "/"), func(glob string) bool {
				explicit := strings.HasPrefix(glob, ".") || strings.Contains(glob, "{.") || strings.Contains(glob, ",.")
				return explicit && doublestar.MatchUnvalidated(glob, component)
			}) {
			return true
		}
	}
	return false
}

// parentOf returns the directory of a path or URL without a trailing slash, or "" at the top level.
func parentOf(name string) string {
	dir := name[:max(strings.LastIndexByte(name, '/'), 0)]
	if strings.HasSuffix(dir, ":/") {
		return ""
	}
	return dir
}
