package sdfs

import (
	"context"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

func (l *diskBackend) currentState() *namespace.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state
}

// CheckWritable implements Backend. If the disk is full, it tries to reclaim space.
func (l *diskBackend) CheckWritable() error {
	if l.backup {
		return ErrBackup
	}
	if err := l.failure(); err != nil {
		return l.ExplainError(err)
	}
	if l.isReserveSpent() && !l.regainReserve() {
		return ErrNoSpace
	}
	return nil
}

// Stat implements Backend.
func (l *diskBackend) Stat(_ context.Context, name string) (FileInfo, error) {
	f, ok := l.currentState().Get(name)
	if !ok {
		return FileInfo{}, notFound(name)
	}
	return NewFileInfo(name, f), nil
}

// List implements Backend.
func (l *diskBackend) List(_ context.Context, prefix, _ string) ([]FileInfo, error) {
	var list []FileInfo
	for name, f := range l.currentState().Files(prefix) {
		list = append(list, NewFileInfo(name, f))
	}
	return list, nil
}

// A pin represents a reader that sees a file as of a log index.
type pin struct{ at uint64 }

// Open implements Backend.
func (l *diskBackend) Open(_ context.Context, name string) (Content, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	file, ok := l.state.Get(name)
	if !ok {
		return Content{}, notFound(name)
	}
	return Content{File: file, Release: l.pinFile(file.ID)}, nil
}

// Snapshot implements Backend.
func (l *diskBackend) Snapshot(context.Context) (Snapshot, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Snapshot{Files: l.state, Release: l.pinFile(allFiles)}, nil
}

// allFiles is the pseudo file ID that pins every file.
const allFiles = 0

// pinFile keeps the current blocks of a file from being freed until the returned function is
// called. l.mu must be held.
func (l *diskBackend) pinFile(file uint64) (release func()) {
	p := &pin{at: l.state.Index()}
	if l.pins[file] == nil {
		l.pins[file] = map[*pin]struct{}{}
	}
	l.pins[file][p] = struct{}{}
	return func() { l.unpinFile(file, p) }
}

// OpenMany implements Backend.
func (l *diskBackend) OpenMany(ctx context.Context, names []string) ([]Content, error) {
	list := make([]Content, len(names))
	for i, name := range names {
		list[i], _ = l.Open(ctx, name) // fails only if the file does not exist
	}
	return list, nil
}

// OpenLastGeneration implements Backend. It always fails, because an embedded store discards
// replaced content as soon as no reader has it open.
func (l *diskBackend) OpenLastGeneration(_ context.Context, left LastGeneration) (Content, error) {
	return Content{}, notFound(left.Name)
}

func (l *diskBackend) unpinFile(file uint64, p *pin) {
	l.mu.Lock()
	defer l.mu.Unlock()
	readers := l.pins[file]
	delete(readers, p)
	if len(readers) == 0 {
		delete(l.pins, file)
	}
	if len(l.unusedBlocks) > 0 {
		l.wakeBackground()
	}
}

func notFound(name string) error {
	return &namespace.Refusal{Reason: ErrNotFound, Name: name}
}
