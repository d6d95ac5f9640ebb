package formats

import (
	"errors"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// ParallelWritePlace is a Place where several may write what appears as one.
type ParallelWritePlace interface {
	Place
	// Begin is Create for a file that is written in pieces, of which this is the first.
	Begin(path, display string, mode connect.WriteMode) (FirstWrittenPiece, error)
	// Piece begins a further piece, which comes behind the first and those with a lower place, from 0 on.
	Piece(path, display string, place int64) (write.Piece, error)
	// FolderFile begins file number part of a folder; ending is the end of its name. mode applies to the files that the folder
	// has already. File 0 refuses a folder with files in it if there must be none.
	FolderFile(folder, ending, display string, part int, mode connect.WriteMode) (FolderFile, error)
}

// FolderFile is a Target that is a file of a folder.
type FolderFile interface {
	Target
	// Spare marks the file as wanted only if the folder gets no other one.
	Spare()
}

// FirstWrittenPiece is the first piece of a file that several tasks write.
type FirstWrittenPiece interface {
	Target
	End() error
}

// NewJoint begins a target that several tasks write together, for those of this process. The
// format has been decided. The comment of NewSink applies to all that they write.
func NewJoint(place ParallelWritePlace, path, display string, schema types.Schema, o connect.Options, sharing connect.Sharing, tasks []int) (connect.JointTarget, error) {
	k, err := chooseKind(path, display, o)
	if err != nil {
		return nil, err
	}
	mode, err := o.WriteMode()
	if err != nil {
		return nil, err
	}
	if sharing == connect.InFolder {
		return &folderWriter{begin: func(task int) (connect.Sink, FolderFile, error) {
			return newFolderFile(place, path, display, schema, o, k, mode, task)
		}}, nil
	}
	if !o.CanBeWrittenInPieces() || sharing != connect.BySplit && sharing != connect.ByTask {
		return nil, errkind.Internal.Errorf("internal: a %s file written %s", k, sharing)
	}
	p := write.Pieces{
		Encoder: func() (write.Encoder, error) {
			enc, err := newEncoder(k.format, schema, o)
			return enc, connect.WithFile(err, display)
		},
		Begin: func(at int64) (write.Piece, error) { return place.Piece(path, display, at) },
	}
	enc, err := p.Encoder()
	if err != nil {
		return nil, err
	}
	if slices.Contains(tasks, 0) {
		if p.First, err = newFirstPiece(place, path, display, enc, k, mode); err != nil {
			return nil, err
		}
	}
	return write.NewJoint(p, sharing, tasks), nil
}

// newFirstPiece begins a file of pieces: with its header, unless there are rows already.
func newFirstPiece(place ParallelWritePlace, path, display string, enc write.Encoder, k fileKind, mode connect.WriteMode) (write.Piece, error) {
	out, err := place.Begin(path, display, mode)
	if err != nil {
		return nil, err
	}
	fresh, _, err := needsHeader(out, enc, k, display) // it is not compressed
	if err == nil && fresh {
		_, err = out.Write(enc.Header(nil))
	}
	if err != nil {
		return nil, errors.Join(err, out.Abort())
	}
	return out, nil
}

// newFolderFile begins a file of a folder. In a mode that extends the folder it is a new one all the same.
func newFolderFile(place ParallelWritePlace, folder, display string, schema types.Schema, o connect.Options, k fileKind, mode connect.WriteMode, part int) (connect.Sink, FolderFile, error) {
	var enc write.Encoder
	var err error
	if k.isText() {
		if enc, err = newEncoder(k.format, schema, o); err != nil {
			return nil, nil, connect.WithFile(err, display)
		}
	}
	out, err := place.FolderFile(folder, k.fileEnding(), display, part, mode)
	if err != nil {
		return nil, nil, err
	}
	sink, err := newSink(out, enc, k, display, schema, o, true)
	if err != nil {
		return nil, nil, errors.Join(connect.WithFile(err, display), out.Abort())
	}
	return sink, out, nil
}

// fileEnding is that of the names of such files, from which detect knows them.
func (k fileKind) fileEnding() string {
	if k.format == "text" {
		return strings.Replace("."+k.String(), ".text", ".txt", 1)
	}
	return "." + k.String()
}

// FolderFormat completes the options for a folder of files: the format is said,
// or told by the name, as in 'signs.csv/', or it is parquet.
func FolderFormat(folder, display string, o connect.Options) (connect.Options, error) {
	if o.Format == "" {
		k, ok := detect(strings.TrimSuffix(folder, "/"))
		if !ok {
			k.format = "parquet"
		}
		o.Format = k.String()
	}
	return ResolveOptions(folder, display, o)
}

// CheckParts is CheckSink for the files of a folder. Any format will do to add files to it.
func CheckParts(display string, schema types.Schema, o connect.Options) error {
	if _, err := o.WriteMode(); err != nil {
		return &connect.Error{File: display, Msg: err.Error()}
	}
	o.Mode = ""
	return CheckSink(display, schema, o)
}
