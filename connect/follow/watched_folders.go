package follow

import (
	"os"
	"path/filepath"
)

// watchedDirs returns the directories to watch: every directory from the glob's base down to each
// file, plus the directories of symlink targets.
func (f *Follower) watchedDirs() map[string]bool {
	base := filepath.FromSlash(f.base)
	for {
		if _, err := os.Stat(base); err == nil || filepath.Dir(base) == base {
			break
		}
		base = filepath.Dir(base) // watch the parent until the directory is created
	}
	all := map[string]bool{base: true}
	for _, c := range f.all {
		all[filepath.Dir(c.file)] = true
		for dir := filepath.Dir(c.path); !all[dir]; dir = filepath.Dir(dir) {
			all[dir] = true
		}
	}
	return all
}
