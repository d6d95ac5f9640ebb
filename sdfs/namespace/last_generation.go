package namespace

import "strings"

// maxRemembered is the number of replaced or removed file generations that are retained.
const maxRemembered = 128

// An oldContent is the content of a replaced or removed file. It is a node in a linked list,
// ordered from newest to oldest.
type oldContent struct {
	file   *File
	before *oldContent
	count  int // number of retained contents in the list
}

func (s *State) rememberContent(name string, f *File) {
	if strings.HasPrefix(name, "system/") {
		return
	}
	s.oldContents = &oldContent{file: f, before: s.oldContents, count: s.oldContents.length() + 1}
	if s.oldContents.count < 2*maxRemembered {
		return
	}
	var list []*oldContent
	for l := s.oldContents; l != nil && len(list) < maxRemembered; l = l.before {
		list = append(list, l)
	}
	s.oldContents = nil
	for i := len(list) - 1; i >= 0; i-- {
		s.oldContents = &oldContent{file: list[i].file, before: s.oldContents, count: s.oldContents.length() + 1}
	}
}

func (l *oldContent) length() int {
	if l == nil {
		return 0
	}
	return l.count
}

// LastGeneration returns the final content of a generation of a file that was recently replaced or
// removed. Unless the file is open, its blocks may be removed at any time. A state restored from a
// snapshot retains no such contents.
func (s *State) LastGeneration(id, generation uint64) (*File, bool) {
	for l := s.oldContents; l != nil; l = l.before {
		if l.file.ID == id && l.file.Generation == generation {
			return l.file, true
		}
	}
	return nil, false
}
