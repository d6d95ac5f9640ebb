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

// ParallelWritePlace is a Place in which several tasks can write a single output in parallel.
type ParallelWritePlace interface {
	Place
	// Begin is like Create, but for a file that is written in pieces. It returns the first piece.
	Begin(path, display string, mode connect.WriteMode) (FirstWrittenPiece, error)
	// Piece starts an additional piece. Additional pieces come after the first piece. The argument
	// named place determines their order and starts at 0.
	Piece(path, display string, place int64) (write.Piece, error)
	// FolderFile starts a numbered part file in a directory. The argument named ending is the
	// file's extension. The mode specifies what happens to the files that are already in the
	// directory. If the mode requires an empty directory and the directory is not empty, starting
	// part 0 fails.
	FolderFile(dir, ending, display string, part int, mode connect.WriteMode) (FolderFile, error)
}

// FolderFile is a Target for one file in an output directory.
type FolderFile interface {
	Target
	// Spare marks the file to be kept only if no other file is written to the directory.
	Spare()
}

// FirstWrittenPiece is the first piece of a file that several tasks write.
type FirstWrittenPiece interface {
	Target
	End() error
}

// NewJoint creates a target that several tasks write together. The tasks argument lists the tasks
// that run in this process. The format must already be resolved. The combined output behaves like
// the output of NewSink.
func NewJoint(
	place ParallelWritePlace, path, display string, schema types.Schema, o connect.Options,
	sharing connect.Sharing, tasks []int,
) (connect.JointTarget, error) {
	k, err := chooseKind(path, display, o)
	if err != nil {
		return nil, err
	}
	mode, err := o.WriteMode()
	if err != nil {
		return nil, err
	}
	if sharing == connect.InFolder {
		return &dirWriter{begin: func(task int) (connect.Sink, FolderFile, error) {
			return newDirFile(place, path, display, schema, o, k, mode, task)
		}}, nil
	}
	if !o.CanBeWrittenInPieces() || sharing != connect.BySplit && sharing != connect.ByTask {
		return nil, errkind.Internal.Errorf("internal: a %s file cannot be written %s", k, sharing)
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

// newFirstPiece starts a file that is written in pieces. It writes the header unless the file
// already has rows.
func newFirstPiece(
	place ParallelWritePlace, path, display string, enc write.Encoder, k fileKind, mode connect.WriteMode,
) (write.Piece, error) {
	out, err := place.Begin(path, display, mode)
	if err != nil {
		return nil, err
	}
	fresh, _, err := needsHeader(out, enc, k, display) // files written in pieces are never compressed
	if err == nil && fresh {
		_, err = out.Write(enc.Header(nil))
	}
	if err != nil {
		return nil, errors.Join(err, out.Abort())
	}
	return out, nil
}

// newDirFile starts a file in an output directory. It creates a new file even in append mode.
func newDirFile(
	place ParallelWritePlace, dir, display string, schema types.Schema, o connect.Options, k fileKind,
	mode connect.WriteMode, part int,
) (connect.Sink, FolderFile, error) {
	var enc write.Encoder
	var err error
	if k.isText() {
		if enc, err = newEncoder(k.format, schema, o); err != nil {
			return nil, nil, connect.WithFile(err, display)
		}
	}
	out, err := place.FolderFile(dir, k.fileEnding(), display, part, mode)
	if err != nil {
		return nil, nil, err
	}
	sink, err := newSink(out, enc, k, display, schema, o, true)
	if err != nil {
		return nil, nil, errors.Join(connect.WithFile(err, display), out.Abort())
	}
	return sink, out, nil
}

// fileEnding returns the file extension that identifies this kind of file.
func (k fileKind) fileEnding() string {
	if k.format == "text" {
		return strings.Replace("."+k.String(), ".text", ".txt", 1)
	}
	return "." + k.String()
}

// FolderFormat resolves the options for an output directory. The format comes from the options or
// from the directory name, as in 'signs.csv/', and defaults to Parquet.
func FolderFormat(dir, display string, o connect.Options) (connect.Options, error) {
	if o.Format == "" {
		k, ok := detect(strings.TrimSuffix(dir, "/"))
		if !ok {
			k.format = "parquet"
		}
		o.Format = k.String()
	}
	return ResolveOptions(dir, display, o)
}

// CheckParts is like CheckSink, but for the files of a directory. Every format supports appending,
// which adds new files.
func CheckParts(display string, schema types.Schema, o connect.Options) error {
	if _, err := o.WriteMode(); err != nil {
		return &connect.Error{File: display, Msg: err.Error()}
	}
	o.Mode = ""
	return CheckSink(display, schema, o)
}
