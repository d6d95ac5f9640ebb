package follow

import "path/filepath"

// findMissedFiles finds files that were created and then rotated between two polls, so that no poll
// saw them under their original name. Such files appear as new rotated files after the followed
// file has been rotated.
func (f *Follower) findMissedFiles() (added []matchedFile) {
	changed := map[string]*rotationDir{}
	for dir, known := range f.dirs {
		if known.mayHaveChanged(dir, f.look.began) {
			changed[dir] = known
		}
	}
	if len(changed) == 0 && len(f.look.fresh) == 0 {
		return nil
	}
	f.look.realHomes = map[string]bool{}
	dirs, there, turned := map[string]bool{}, map[string]*content{}, map[string]*content{}
	for _, c := range f.all {
		f.look.realHomes[c.realHome], dirs[filepath.Dir(c.realHome)] = true, true
		if c.away.IsZero() {
			there[c.realHome] = c
		} else if last := turned[c.realHome]; last == nil || c.away.After(last.away) {
			turned[c.realHome] = c
		}
	}
	for dir, known := range changed {
		if !dirs[dir] {
			delete(f.dirs, dir)
			continue
		}
		for _, p := range rotatedFilesIn(dir, f.look.realHomes) {
			_, taken := f.look.matched[p.key]
			if known.isIgnored(p.key) || taken || f.current[p.key] != nil {
				continue
			}
			// a copy replaced the followed file, and was then rotated before any poll saw it
			if c := f.copyOfRemoved(p); c != nil {
				f.replaceFile(c, p)
				continue
			}
			stem, _ := splitRotatedName(p.path)
			switch before := turned[stem]; f.classifyRotated(p, there[stem], before) {
			case needless:
				known.ignoreFile(p.key)
			case undecided:
				known.settled = false
			case missed:
				f.look.matched[p.key] = false // follow the file even though the glob does not match it
				p.name, p.home, p.realHome = before.name, before.home, before.realHome
				added = append(added, p)
			}
		}
		known.dropVanished()
	}
	return added
}

// rotatedFileKind classifies a newly discovered rotated file.
type rotatedFileKind int

const (
	needless  rotatedFileKind = iota // a copy or an unrelated file
	undecided                        // the decision is deferred to the next poll
	missed                           // the file has data from the followed log that earlier polls missed
)

// classifyRotated classifies a rotated file. The arguments named current and previous are the
// current and the previous content of the file that has the original, unrotated name. Either
// content may be nil.
func (f *Follower) classifyRotated(p matchedFile, current, previous *content) rotatedFileKind {
	// use the previous poll's time, since this poll may have been delayed
	if current != nil && (previous == nil || f.look.before.Sub(previous.away) > f.o.Quiet) {
		return f.needlessUnlessRotated(current)
	}
	switch {
	case previous == nil || compressionExt(p.path) != "":
		return needless
	case p.size == 0: // an empty file may be a copy that is still being written
		return undecided
	case f.isCopy(p):
		// the copy may since have replaced the followed file and gained more rows
		return f.needlessUnlessRotated(current)
	}
	return missed
}

// needlessUnlessRotated returns the value named undecided if the current content has been rotated
// since this poll started. Otherwise it returns the value named needless. The current content may
// be nil.
func (f *Follower) needlessUnlessRotated(current *content) rotatedFileKind {
	if current == nil {
		return needless
	}
	if s, err := statPath(current.realHome); err != nil || s.key != current.key || !f.hasContent(current, s) {
		return undecided
	}
	return needless
}

// noteOlderRotated marks the existing rotated files of each newly followed log as ignored, because
// they are older than everything that is being followed.
func (f *Follower) noteOlderRotated(added []matchedFile) {
	spots, dirs := map[string]bool{}, map[string]bool{}
	for _, p := range added {
		if c := f.current[p.key]; !f.look.realHomes[c.realHome] {
			spots[c.realHome], dirs[filepath.Dir(c.realHome)] = true, true
		}
	}
	for dir := range dirs {
		known := f.dirs[dir]
		if known == nil {
			known = &rotationDir{old: map[Key]int{}}
			f.dirs[dir] = known
			known.mayHaveChanged(dir, f.look.began)
		}
		for _, p := range rotatedFilesIn(dir, spots) {
			if f.current[p.key] == nil {
				known.ignoreFile(p.key)
			}
		}
	}
}
