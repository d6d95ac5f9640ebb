package sdfs

// Usage describes the size of a store and the resources it uses.
type Usage struct {
	Files        int
	LogicalBytes int64 // total across all files
	Blocks       int64 // total across all files
	DiskBytes    int64 // total size of the disk files that hold blocks
	DeadBytes    int64 // portion of DiskBytes that is unused but not yet reclaimed
	LogBytes     int64 // size of the log since the last snapshot
	TrashBytes   int64 // size of the files awaiting removal
	MemoryBytes  int64 // size of the small blocks cached in memory
	CacheBytes   int64 // size of the chunks cached in memory
}

// Usage returns the store's current usage, or the zero Usage if the store is closed.
func (e *EmbeddedStore) Usage() Usage {
	if e.beginCall() != nil {
		return Usage{}
	}
	defer e.endCall()
	l := e.local
	state := l.currentState()
	blocks := l.blocks.Usage()
	u := Usage{
		Files: state.Len(), DiskBytes: blocks.DiskBytes, DeadBytes: blocks.DeadBytes, TrashBytes: blocks.TrashBytes,
		MemoryBytes: blocks.MemoryBytes, CacheBytes: blocks.CacheBytes, LogBytes: l.log.Bytes(),
	}
	u.Blocks, u.LogicalBytes = state.Size()
	return u
}
