package places

import (
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/sdfs"
)

// Begin implements formats.ParallelWritePlace.
func (p StorePlace) Begin(path, display string, mode connect.WriteMode) (formats.FirstWrittenPiece, error) {
	t, err := p.Create(path, display, mode)
	if err != nil {
		return nil, err
	}
	return t.(*storeTarget), nil
}

// Piece implements formats.ParallelWritePlace.
func (p StorePlace) Piece(path, display string, place int64) (write.Piece, error) {
	open, err := p.store.Open(p.ctx)
	if err != nil {
		return nil, err
	}
	w, err := open.CreatePiece(p.ctx, path, place+1) // position 0 belongs to the first piece
	if err != nil {
		return nil, ExplainError(err, display)
	}
	return &storeTarget{Writer: w, place: p, path: path, display: display}, nil
}

// FolderFile implements formats.ParallelWritePlace.
func (p StorePlace) FolderFile(
	folder, ending, display string, part int, mode connect.WriteMode,
) (formats.FolderFile, error) {
	open, err := p.store.Open(p.ctx)
	if err != nil {
		return nil, err
	}
	w, err := open.CreateInFolder(p.ctx, sdfs.Folder{Name: folder, Mode: storeModes[mode]}, part, ending)
	if err != nil {
		return nil, explainFolderError(err, display)
	}
	return &storeTarget{Writer: w, place: p, path: w.Name(), display: display}, nil
}

// explainFolderError is like ExplainError, but for a directory target.
func explainFolderError(err error, display string) error {
	if errors.Is(err, sdfs.ErrExists) {
		return &connect.Error{
			File: display, Msg: "directory is not empty",
			Hint: "use mode = 'replace' to replace its files, or mode = 'append' to keep them", Err: err,
		}
	}
	return ExplainError(err, display)
}

// End implements write.Piece.
func (t *storeTarget) End() error { return ExplainError(t.Writer.End(), t.display) }
