package formats

import (
	"errors"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
)

// dirWriter writes a directory with one file for each task that has rows. Task 0 always writes a
// file, but if that file is empty, it is kept only when there are no other files. As a result,
// there is always a file to read. An empty file has no type information, so it must never precede
// the other files. dirWriter implements connect.JointTarget.
type dirWriter struct {
	begin func(task int) (connect.Sink, FolderFile, error)

	mu    sync.Mutex
	files []connect.Sink
}

// Task implements connect.JointTarget.
func (f *dirWriter) Task(task int) (connect.TaskTarget, error) {
	p := &dirFile{f: f, task: task}
	if task > 0 {
		return p, nil
	}
	return p, p.open()
}

// Commit implements connect.JointTarget. It does nothing, because each file was handed off when its
// task ended.
func (*dirWriter) Commit() error { return nil }

// Abort implements connect.JointTarget.
func (f *dirWriter) Abort() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var errs []error
	for _, s := range f.files {
		errs = append(errs, s.Abort())
	}
	f.files = nil
	return errors.Join(errs...)
}

// dirFile is the file that one task writes.
type dirFile struct {
	f    *dirWriter
	task int
	sink connect.Sink // nil until the file is opened
	file FolderFile
	any  bool // set if the file has any rows
}

func (p *dirFile) open() (err error) {
	if p.sink, p.file, err = p.f.begin(p.task); err != nil {
		return err
	}
	p.f.mu.Lock()
	defer p.f.mu.Unlock()
	p.f.files = append(p.f.files, p.sink)
	return nil
}

// Write implements connect.TaskTarget.
func (p *dirFile) Write(cols []arrow.Array, rows, _ int) error {
	if p.sink == nil {
		if err := p.open(); err != nil {
			return err
		}
	}
	p.any = true
	return p.sink.Write(cols, rows)
}

// EndSplit implements connect.TaskTarget.
func (*dirFile) EndSplit(int) error { return nil }

// End implements connect.TaskTarget. The completed file is not published until the whole query
// commits.
func (p *dirFile) End() error {
	if p.sink == nil {
		return nil
	}
	if !p.any {
		p.file.Spare()
	}
	return p.sink.Commit()
}
