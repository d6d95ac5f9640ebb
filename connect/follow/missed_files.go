package follow

import "path/filepath"

// findMissedFiles finds the contents that came and went between two looks: files were
// rotated twice, and what lies between was never seen under its first name. They
// are the rotated files that appear when a file of that name has turned away.
func (f *Follower) findMissedFiles() (added []matchedFile) {
	changed := map[string]*rotationFolder{}
	for dir, known := range f.folders {
		if known.mayHaveChanged(dir, f.look.began) {
			changed[dir] = known
		}
	}
	if len(changed) == 0 && len(f.look.fresh) == 0 {
		return nil
	}
	f.look.spots = map[string]bool{}
	dirs, there, turned := map[string]bool{}, map[string]*content{}, map[string]*content{}
	for _, c := range f.all {
		f.look.spots[c.spot], dirs[filepath.Dir(c.spot)] = true, true
		if c.away.IsZero() {
			there[c.spot] = c
		} else if last := turned[c.spot]; last == nil || c.away.After(last.away) {
			turned[c.spot] = c
		}
	}
	for dir, known := range changed {
		if !dirs[dir] {
			delete(f.folders, dir)
			continue
		}
		for _, p := range rotatedFilesIn(dir, f.look.spots) {
			_, taken := f.look.matched[p.key]
			if known.isIgnored(p.key) || taken || f.current[p.key] != nil {
				continue
			}
			if c := f.copyOfRemoved(p); c != nil { // the copy took the first name, and was rotated before any look
				f.replaceFile(c, p)
				continue
			}
			stem, _ := splitRotatedName(p.path)
			switch before := turned[stem]; f.classifyRotated(p, there[stem], before) {
			case needless:
				known.ignoreFile(p.key)
			case undecided:
				known.sure = false
			case missed:
				f.look.matched[p.key] = false // it is taken, though the pattern does not lead there
				p.name, p.home, p.spot = before.name, before.home, before.spot
				added = append(added, p)
			}
		}
		known.dropVanished()
	}
	return added
}

// rotatedFileKind is the kind of a rotated file that was not there before.
type rotatedFileKind int

const (
	needless  rotatedFileKind = iota // a copy, or made by other hands
	undecided                        // the next look will tell
	missed                           // a content of the followed name
)

// classifyRotated returns the kind of a rotated file, given the content that has its first name and the one that had it before; either may be nil.
func (f *Follower) classifyRotated(p matchedFile, current, previous *content) rotatedFileKind {
	if current != nil && (previous == nil || f.look.before.Sub(previous.away) > f.o.Quiet) { // by this look: the machine may have had no time for it until now
		return f.needlessUnlessRotated(current)
	}
	switch {
	case previous == nil || compressionEnding(p.path) != "":
		return needless
	case p.size == 0: // it may become a copy
		return undecided
	case f.isCopy(p):
		return f.needlessUnlessRotated(current) // the copy may have taken the name since, with more rows
	}
	return missed
}

// needlessUnlessRotated leaves the decision to the next look if the current content, which may be nil, has lost its name since this look began.
func (f *Follower) needlessUnlessRotated(current *content) rotatedFileKind {
	if current == nil {
		return needless
	}
	if s, err := pathFacts(current.spot); err != nil || s.key != current.key || !f.hasContent(current, s) {
		return undecided
	}
	return needless
}

// noteOlderRotated notes which rotated files lie beside those whose names are new: they are
// older than all that is followed.
func (f *Follower) noteOlderRotated(added []matchedFile) {
	spots, dirs := map[string]bool{}, map[string]bool{}
	for _, p := range added {
		if c := f.current[p.key]; !f.look.spots[c.spot] {
			spots[c.spot], dirs[filepath.Dir(c.spot)] = true, true
		}
	}
	for dir := range dirs {
		known := f.folders[dir]
		if known == nil {
			known = &rotationFolder{old: map[Key]int{}}
			f.folders[dir] = known
			known.mayHaveChanged(dir, f.look.began)
		}
		for _, p := range rotatedFilesIn(dir, spots) {
			if f.current[p.key] == nil {
				known.ignoreFile(p.key)
			}
		}
	}
}
