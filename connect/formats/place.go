package formats

import (
	"context"
	"errors"
	"io/fs"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/archive"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/write"
)

// A Place is a storage location for files, such as the local disk. It is safe for concurrent use.
// In its methods, display is the file name to use in messages.
type Place interface {
	// Open opens a file for reading. If the file does not exist, the error matches fs.ErrNotExist.
	Open(path, display string) (scan.Input, error)
	// Create starts writing a file, which becomes visible at Commit. The mode specifies how an
	// existing file is handled.
	Create(path, display string, mode connect.WriteMode) (Target, error)
}

// Target is a file that is being written.
type Target interface {
	write.Output
	// Existing opens the file that append mode will extend. It returns nil if that file is missing
	// or empty. The caller must close the result.
	Existing() (scan.Input, error)
	// RequireEmptyTarget declares that the writer expects the file to have no existing data. The
	// file must still be empty when Commit is called. The method must be called before the first
	// Write.
	RequireEmptyTarget()
	// EndLine declares that the file being appended to is text. If the file lacks a final newline,
	// one is added before the new data. EndLine must be called before the first Write.
	EndLine() error
}

// Local is the Place for the local disk. Pipes and devices are read and written as streams.
type Local struct {
	Transaction *local.Transaction // the query's transaction; if nil, each file is committed separately
	Snapshot    *local.Snapshot    // open files that are read as a consistent set; may be nil
	New         bool               // if set, the commit fails if the file already exists
}

// Open implements Place.
func (l Local) Open(path, display string) (scan.Input, error) {
	if f := l.Snapshot.File(path); f != nil {
		return f, nil
	}
	open := local.Open
	if l.Transaction != nil {
		open = l.Transaction.Open
	}
	f, err := open(path, display)
	if err != nil {
		return nil, err // avoid returning a nil *File as a non-nil interface
	}
	return f, nil
}

// Create implements Place.
func (l Local) Create(path, display string, mode connect.WriteMode) (Target, error) {
	create := local.Create
	if l.Transaction != nil {
		create = l.Transaction.Create
	}
	if l.New {
		mode = connect.MustFail
	}
	w, err := create(path, display, mode)
	if l.New && errors.Is(err, fs.ErrExist) {
		err = local.OvertakenError(display)
	}
	if err != nil {
		return nil, err
	}
	return target{w}, nil
}

type target struct{ *local.Writer }

func (t target) EndLine() error {
	t.Writer.EndLastLine()
	return nil
}

func (t target) Existing() (scan.Input, error) {
	f, err := t.Writer.Existing()
	if f == nil || err != nil {
		return nil, err
	}
	return f, nil
}

// streamedInput is implemented by an Input whose data arrives as a stream but can be downloaded to
// a file.
type streamedInput interface{ Download() (scan.Input, error) }

// openDownloaded downloads a stream and opens it, for formats that need random access.
func openDownloaded(
	ctx context.Context, stream streamedInput, k fileKind, display string, o connect.Options,
) (connect.Source, error) {
	in, err := stream.Download()
	if err != nil {
		return nil, scan.ReadError(err, display)
	}
	src, err := open(ctx, in, k, display, o)
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return src, nil
}

// compressionDetector is implemented by an Input that detects its compression from its contents
// rather than its name. Compression returns "" for uncompressed data.
type compressionDetector interface{ Compression() string }

// decompressByContent decompresses the input if the input reports that it is compressed. It takes
// ownership of the input.
func decompressByContent(in scan.Input, display string) (scan.Input, error) {
	packed, ok := in.(compressionDetector)
	if !ok {
		return in, nil
	}
	kind := packed.Compression()
	if kind == "" {
		return in, nil
	}
	unpacked, err := compress.Open(in, kind, display)
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return unpacked, nil
}

// decompress returns the uncompressed contents of a file. It takes ownership of the input on
// success.
func decompress(in scan.Input, k fileKind, display string, o connect.Options) (scan.Input, error) {
	// A server may have compressed or decompressed the file.
	if packed, ok := in.(compressionDetector); ok && k.compression != zipped {
		k.compression = packed.Compression()
	}
	switch k.compression {
	case "":
		return in, nil
	case zipped:
		member, _, err := archive.Open(in, o.Member, display, hasData)
		return member, err
	}
	return compress.Open(in, k.compression, display)
}

// hasData reports whether the name of an archive member indicates a data file.
func hasData(name string) bool {
	k, ok := detect(name)
	return ok && k.compression == "" && k.format != "text"
}

// OpenPackedFile opens the contents of a compressed file whose name does not indicate the format
// inside, such as data.zip. The returned format is derived from the name of the archive member. It
// is empty if that name does not indicate a format.
func OpenPackedFile(
	in scan.Input, path, display string, o connect.Options,
) (content scan.Input, format string, err error) {
	if _, compression := cutCompression(connect.FileName(path)); compression == zipped {
		if stream, ok := in.(streamedInput); ok {
			if in, err = stream.Download(); err != nil {
				return nil, "", scan.ReadError(err, display)
			}
		}
		content, name, err := archive.Open(in, o.Member, display, hasData)
		if err != nil {
			return nil, "", errors.Join(err, in.Close())
		}
		k, _ := detect(name)
		return content, k.format, nil
	} else if _, detects := in.(compressionDetector); !detects && compression != "" {
		content, err := compress.Open(in, compression, display)
		if err != nil {
			return nil, "", errors.Join(err, in.Close())
		}
		return content, "", nil
	}
	content, err = decompressByContent(in, display)
	return content, "", err
}

// IsPacked reports whether a path has the extension of a compressed file.
func IsPacked(path string) bool {
	_, compression := cutCompression(connect.FileName(path))
	return compression != ""
}
