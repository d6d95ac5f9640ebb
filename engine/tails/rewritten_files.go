package tails

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rainsql/rainsql/connect"
)

// replacedFiles finds out whether a program writes a followed file anew as a whole, such as another query that keeps a table up to date: all rows of each
// version count as new. A file that is rotated still exists under another name.
type replacedFiles struct {
	last  map[string]fs.FileInfo // by name, as it was when it was read from its beginning last
	times map[string]int
	told  bool
}

// maxReplacedFiles is how often a file may be replaced before the user is told.
const maxReplacedFiles = 2

// recordRead takes down that a file was read from its beginning, and returns what the user should know.
func (r *replacedFiles) recordRead(name string) string {
	if r.told || !connect.IsLocal(name) {
		return ""
	}
	path, err := connect.LocalPath(name)
	if err != nil {
		return ""
	}
	now, err := os.Stat(path)
	if err != nil {
		return ""
	}
	if r.last == nil {
		r.last, r.times = map[string]fs.FileInfo{}, map[string]int{}
	}
	before := r.last[name]
	r.last[name] = now
	if before == nil || os.SameFile(before, now) || isInFolder(before, filepath.Dir(path)) {
		return ""
	}
	if r.times[name]++; r.times[name] < maxReplacedFiles {
		return ""
	}
	r.told = true
	return fmt.Sprintf("%s is replaced again and again, and all its rows count as new each time: read a table that is written anew without FOLLOW, or JOIN it", name)
}

// isInFolder reports whether a folder has a file, whatever its name is now.
func isInFolder(file fs.FileInfo, folder string) bool {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return true // not known
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && os.SameFile(info, file) {
			return true
		}
	}
	return false
}
