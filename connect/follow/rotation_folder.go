package follow

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// rotationDir holds the state of a directory in which files are rotated.
type rotationDir struct {
	mod     int64       // modification time of the directory
	settled bool        // the modification time is old enough that another change would update it
	old     map[Key]int // rotated files that are ignored, each mapped to the last scan that saw it
	scan    int
}

// ignoreFile records that a rotated file need not be followed.
func (d *rotationDir) ignoreFile(k Key) { d.old[k.local()] = d.scan }

// isIgnored reports whether the file with key k is ignored. If so, it marks the file as seen by
// this scan.
func (d *rotationDir) isIgnored(k Key) bool {
	_, ok := d.old[k.local()]
	if ok {
		d.ignoreFile(k)
	}
	return ok
}

// dropVanished drops the files missing from two consecutive scans. A single scan can miss a file
// that is being renamed.
func (d *rotationDir) dropVanished() {
	maps.DeleteFunc(d.old, func(_ Key, scan int) bool { return scan < d.scan-1 })
	d.scan++
}

// mayHaveChanged reports whether files may have been added or removed since the last call.
func (d *rotationDir) mayHaveChanged(path string, now time.Time) bool {
	s, err := statPath(path)
	if err != nil {
		return true
	}
	was := *d
	d.mod, d.settled = s.mod, isSettled(s, now)
	return !was.settled || was.mod != s.mod
}

// walk calls the given callback for every regular file in dir that passes the filter, and stops
// when the callback returns false. A directory that is changing is read several times, because a
// single pass can miss a file that is being renamed.
func walk(dir string, wanted func(path string) bool, each func(path string, s fileStat) bool) {
	for range 4 {
		before, _ := statPath(dir)
		entries, _ := os.ReadDir(dir) // treat an unreadable directory as empty
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			if !e.Type().IsRegular() || !wanted(path) {
				continue
			}
			if s, err := statPath(path); err == nil && s.regular && !each(path, s) {
				return
			}
		}
		if after, _ := statPath(dir); after.mod == before.mod && isSettled(after, time.Now()) {
			return
		}
	}
}

// rotatedFilesIn returns the files in dir that were rotated from one of the given names. If the
// list of names is nil, it returns all rotated files.
func rotatedFilesIn(dir string, names map[string]bool) []matchedFile {
	found := map[Key]matchedFile{}
	walk(dir, func(path string) bool {
		stem, number := splitRotatedName(path)
		return number != "" && (names == nil || names[stem])
	}, func(path string, s fileStat) bool {
		found[s.key] = matchedFile{path: path, fileStat: s}
		return true
	})
	return slices.SortedFunc(maps.Values(found), func(a, b matchedFile) int { return ByAge(a.path, b.path) })
}

// rotatedCopies returns the files that were rotated from the same original name as the given path.
func (l *scanState) rotatedCopies(path string) []matchedFile {
	dir := filepath.Dir(path)
	if l.beside[dir] == nil {
		if l.beside == nil {
			l.beside = map[string]map[string][]matchedFile{}
		}
		l.beside[dir] = map[string][]matchedFile{}
		for _, p := range rotatedFilesIn(dir, nil) {
			stem, _ := splitRotatedName(p.path)
			l.beside[dir][stem] = append(l.beside[dir][stem], p)
		}
	}
	stem, _ := splitRotatedName(path)
	return l.beside[dir][stem]
}

// findRenamed returns the new path of a file that was renamed within dir, or "" if it is not found.
func (l *scanState) findRenamed(dir string, k Key) string {
	if l.began.IsZero() { // no poll is in progress
		return findByKey(dir, k)
	}
	if l.files[dir] == nil {
		if l.files == nil {
			l.files = map[string]map[Key]string{}
		}
		all := map[Key]string{}
		walk(dir, func(string) bool { return true }, func(path string, s fileStat) bool {
			all[s.key] = path
			return true
		})
		l.files[dir] = all
	}
	return l.files[dir][k]
}

// findByKey is like findRenamed, but does not use the per-poll cache.
func findByKey(dir string, k Key) (found string) {
	walk(dir, func(string) bool { return true }, func(path string, s fileStat) bool {
		if s.key == k {
			found = path
		}
		return found == ""
	})
	return found
}
