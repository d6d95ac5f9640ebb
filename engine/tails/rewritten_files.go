package tails

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rainsql/rainsql/connect"
)

// replacedFiles detects a followed file that is repeatedly rewritten in full, such as another
// query's updating result. All rows of every version would count as new. Rotation does not count as
// a rewrite, because a rotated file still exists under another name.
type replacedFiles struct {
	last     map[string]fs.FileInfo // each file's identity when it was last read from the start, by name
	times    map[string]int
	reported bool
}

// maxReplacedFiles is the number of replacements of one file that triggers a warning.
const maxReplacedFiles = 2

// recordRead records that a file was read from the start. It returns a warning for the user, or ""
// if there is none.
func (r *replacedFiles) recordRead(name string) string {
	if r.reported || !connect.IsLocal(name) {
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
	if before == nil || os.SameFile(before, now) || isInDir(before, filepath.Dir(path)) {
		return ""
	}
	if r.times[name]++; r.times[name] < maxReplacedFiles {
		return ""
	}
	r.reported = true
	return fmt.Sprintf("%s keeps being replaced, so FOLLOW reads all of its rows again each time; "+
		"read the file without FOLLOW, or use it as a lookup table in a JOIN", name)
}

// isInDir reports whether a directory contains the file under any name.
func isInDir(file fs.FileInfo, folder string) bool {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return true // the answer cannot be determined, so assume that the file was rotated
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && os.SameFile(info, file) {
			return true
		}
	}
	return false
}
