package namespace

import "math"

// FilesOnly returns a state with only the files, without leases or request results, for use in
// another store.
func (s *State) FilesOnly() *State {
	return &State{
		index: s.index, logTime: s.logTime, lastID: s.lastID, blocks: s.blocks, bytes: s.bytes, files: s.files,
		nextEnd: math.MaxInt64,
	}
}

// WithFiles returns s with its files replaced by those of another state. The files keep their
// names, IDs, times and blocks, and their version becomes the index of s.
func (s *State) WithFiles(of *State) *State {
	next := *s
	next.logTime, next.lastID = max(s.logTime, of.logTime), max(s.lastID, of.lastID)
	next.files, next.blocks, next.bytes, next.oldContents = of.files, of.blocks, of.bytes, nil
	txn := next.files.Edit()
	for name, f := range of.Files("") {
		own := *f
		own.Version = s.index
		txn.Set([]byte(name), &own)
	}
	next.files = txn.Map()
	return &next
}

// WithFile returns s with the named file set to f, or removed if f is nil.
func (s *State) WithFile(name string, f *File) *State {
	next := *s
	if old, ok := s.Get(name); ok {
		next.blocks, next.bytes = next.blocks-int64(old.Blocks.Len()), next.bytes-old.Blocks.Size()
		next.files = next.files.Without([]byte(name))
	}
	if f != nil {
		next.blocks, next.bytes = next.blocks+int64(f.Blocks.Len()), next.bytes+f.Blocks.Size()
		next.files = next.files.With([]byte(name), f)
	}
	return &next
}
