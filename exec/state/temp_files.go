package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/vfs"
)

// TempFiles holds runs that do not outlive the process. Small runs stay in memory, and the others
// are unlinked files in TMPDIR. The zero value is ready to use. It implements Files.
type TempFiles struct {
	mu    sync.Mutex
	files map[string]*tempFile
}

type tempFile struct {
	owner *TempFiles
	name  string
	data  []byte   // the contents, until they exceed smallRunBytes
	disk  *os.File // nil while the contents are in memory
	size  int64
}

// Create implements Files.
func (t *TempFiles) Create(_ context.Context, name string) (Output, error) {
	return &tempFile{owner: t, name: name}, nil
}

// Open implements Files. The result is valid until the file is removed.
func (t *TempFiles) Open(_ context.Context, name string) (File, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.files[name]
	if f == nil {
		return nil, errkind.Internal.Errorf("internal: state file %s: %w", name, fs.ErrNotExist)
	}
	var contents io.ReaderAt = bytes.NewReader(f.data)
	if f.disk != nil {
		contents = f.disk
	}
	return tempReader{io.NewSectionReader(contents, 0, f.size)}, nil
}

type tempReader struct{ *io.SectionReader }

func (tempReader) Close() error { return nil }

// Sizes returns the size of each file, by name.
func (t *TempFiles) Sizes() map[string]int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	sizes := make(map[string]int64, len(t.files))
	for name, f := range t.files {
		sizes[name] = f.size
	}
	return sizes
}

// Remove removes the named files.
func (t *TempFiles) Remove(names ...string) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range names {
		if f := t.files[name]; f != nil {
			err = errors.Join(err, f.Abort())
			delete(t.files, name)
		}
	}
	return err
}

// Close removes all files.
func (t *TempFiles) Close() (err error) {
	for name := range t.Sizes() {
		err = errors.Join(err, t.Remove(name))
	}
	return err
}

func (f *tempFile) Write(p []byte) (n int, err error) {
	f.data, f.size = append(f.data, p...), f.size+int64(len(p))
	if len(f.data) > smallRunBytes {
		err = f.flush()
	}
	return len(p), err
}

func (f *tempFile) flush() (err error) {
	if f.disk == nil {
		f.disk, err = vfs.CreateUnnamed("rainsql-state-")
	}
	if err == nil {
		_, err = f.disk.Write(f.data)
	}
	if f.data = f.data[:0]; err != nil {
		return fmt.Errorf("cannot write the query's state to a temporary file: %w; "+
			"set TMPDIR to a writable directory with enough space", err)
	}
	return nil
}

func (f *tempFile) Commit() error {
	if f.disk != nil {
		if err := f.flush(); err != nil {
			return err
		}
		f.data = nil
	}
	t := f.owner
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.files == nil {
		t.files = map[string]*tempFile{}
	}
	t.files[f.name] = f
	return nil
}

func (f *tempFile) Abort() error {
	if f.disk == nil {
		return nil
	}
	return f.disk.Close()
}
