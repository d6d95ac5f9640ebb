package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/vfs"
)

// maxExtractedBytes is the maximum size of the temporary file that Extract creates.
const maxExtractedBytes = 4 << 30

// A Member is the input that Open returns. It streams the contents of one archive member and owns
// the archive.
type Member struct {
	*scan.BufferedStream
	Notice string // a message that names the chosen member; empty if the archive has only one

	content *memberReader
	archive scan.Input
	size    uint64 // uncompressed size, enforced by the zip reader
}

// Close closes the archive.
func (m *Member) Close() error { return errors.Join(m.content.Close(), m.archive.Close()) }

// Extract copies the member to a temporary file, for formats that need random access. Closing the
// temporary file also closes m. To remove the temporary file without closing m, call the returned
// discard function instead.
func (m *Member) Extract(ctx context.Context) (_ scan.Input, discard func() error, err error) {
	name, display := m.content.name, m.content.display
	if m.size > maxExtractedBytes {
		return nil, nil, &connect.Error{
			File: display,
			Msg: fmt.Sprintf("%s is larger than %d GB, the limit for reading this format from an archive",
				name, maxExtractedBytes>>30),
			Hint: "extract it first", Err: errors.ErrUnsupported,
		}
	}
	tempError := func(err error) error {
		return &connect.Error{
			File: display, Msg: fmt.Sprintf("cannot extract %s to a temporary file: %v", name, err),
			Hint: "set TMPDIR to a writable directory with free space", Err: err,
		}
	}
	f, err := vfs.CreateUnnamed("rainsql-zip-")
	if err != nil {
		return nil, nil, tempError(err)
	}
	extracted := &extractedMember{File: f, member: m}
	for piece := make([]byte, 256<<10); ctx.Err() == nil; m.Forget(extracted.size) {
		n, readErr := m.ReadAt(piece, extracted.size)
		if _, err := f.Write(piece[:n]); err != nil {
			return nil, nil, errors.Join(tempError(err), f.Close())
		}
		if extracted.size += int64(n); readErr == io.EOF { //nolint:errorlint // a wrapped EOF is an error
			return extracted, f.Close, nil
		} else if readErr != nil {
			return nil, nil, errors.Join(readErr, f.Close())
		}
	}
	return nil, nil, errors.Join(context.Cause(ctx), f.Close())
}

type extractedMember struct {
	*os.File
	size   int64
	member *Member
}

func (e *extractedMember) Size() int64  { return e.size }
func (e *extractedMember) Forget(int64) {}
func (e *extractedMember) Close() error { return errors.Join(e.File.Close(), e.member.Close()) }

// memberReader adds the names of the archive and the member to read errors.
type memberReader struct {
	io.ReadCloser
	name, display string
}

// Read implements io.Reader.
func (r *memberReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if _, described := errors.AsType[*connect.Error](err); err != nil && err != io.EOF && !described { //nolint:errorlint // a wrapped EOF is an error
		err = &connect.Error{
			File: r.display, Msg: "cannot decompress " + r.name + ": " + err.Error(),
			Hint: "copy or download the archive again", Err: err,
		}
	}
	return n, err
}
