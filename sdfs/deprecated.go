package sdfs

import (
	"context"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Embedded is the former name of EmbeddedStore.
//
// Deprecated: Use EmbeddedStore.
type Embedded = EmbeddedStore

// Info is the former name of FileInfo.
//
// Deprecated: Use FileInfo.
type Info = FileInfo

// Input is the former name of InputFile.
//
// Deprecated: Use InputFile.
type Input = InputFile

// Left is the former name of LastGeneration.
//
// Deprecated: Use LastGeneration.
type Left = LastGeneration

// Sizes is the former name of BlockSizes.
//
// Deprecated: Use BlockSizes.
type Sizes = BlockSizes

// Whole is the former name of Snapshot.
//
// Deprecated: Use Snapshot.
type Whole = Snapshot

// New is the former name of NewStore.
//
// Deprecated: Use NewStore.
func New(b Backend, sizes BlockSizes) *Store {
	return NewStore(b, sizes)
}

// InfoOf is the former name of NewFileInfo.
//
// Deprecated: Use NewFileInfo.
func InfoOf(name string, f *namespace.File) FileInfo {
	return NewFileInfo(name, f)
}

// OpenLeft is the former name of OpenLastGeneration.
//
// Deprecated: Use OpenLastGeneration.
func (s *Store) OpenLeft(ctx context.Context, l LastGeneration) (*File, error) {
	return s.OpenLastGeneration(ctx, l)
}

// CreatePart is the former name of CreateInFolder.
//
// Deprecated: Use CreateInFolder.
func (s *Store) CreatePart(ctx context.Context, f Folder, number int, ending string) (*Writer, error) {
	return s.CreateInFolder(ctx, f, number, ending)
}

// Over is the former name of RequireVersion.
//
// Deprecated: Use RequireVersion.
func (w *Writer) Over(version uint64) {
	w.RequireVersion(version)
}

// Unchanged is the former name of RequireUnchanged.
//
// Deprecated: Use RequireUnchanged.
func (w *Writer) Unchanged() {
	w.RequireUnchanged()
}

// Written is WriterOutput with its former field names.
//
// Deprecated: Use WriterOutput.
type Written struct {
	Entry  namespace.Entry
	Place  int64 // corresponds to WriterOutput.Position
	Folder Folder
	Spare  bool // corresponds to WriterOutput.Placeholder
}

// Detach is like FinishWriters, but returns values of type Written.
//
// Deprecated: Use FinishWriters.
func (s *Store) Detach(ctx context.Context, writers ...*Writer) ([]Written, error) {
	outputs, err := s.FinishWriters(ctx, writers...)
	var list []Written
	for _, o := range outputs {
		list = append(list, Written{Entry: o.Entry, Place: o.Position, Folder: o.Folder, Spare: o.Placeholder})
	}
	return list, err
}

// Together is like CombineOutputs, but takes values of type Written.
//
// Deprecated: Use CombineOutputs.
func (s *Store) Together(ctx context.Context, list []Written) (namespace.Entry, error) {
	outputs := make([]WriterOutput, len(list))
	for i, w := range list {
		outputs[i] = WriterOutput{Entry: w.Entry, Position: w.Place, Folder: w.Folder, Placeholder: w.Spare}
	}
	return s.CombineOutputs(ctx, outputs)
}
