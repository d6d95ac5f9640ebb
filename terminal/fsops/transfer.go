package fsops

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/progress"
)

// transferBytes is the size of the copy buffer.
const transferBytes = 1 << 20

// Put copies a local file or directory into the store.
func (f *Ops) Put(ctx context.Context, args []string) error {
	mode := sdfs.MustNotExist
	if f.Force {
		mode = sdfs.Replace
	}
	from, name := args[0], args[1]
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		intoDir := strings.HasSuffix(name, "/")
		if info, err := os.Stat(from); err == nil && info.IsDir() {
			if !intoDir {
				return fmt.Errorf("%s is a directory; end the destination with /, as in 'rainsql fs put %[1]s %s/'",
					from, name)
			}
			return f.putDir(ctx, s, from, name)
		}
		if intoDir && from != "-" {
			name += filepath.Base(from)
		}
		return f.upload(ctx, s, from, name, mode)
	})
}

// Append appends a local file to a stored file.
func (f *Ops) Append(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		return f.upload(ctx, s, args[0], args[1], sdfs.Append)
	})
}

// truncatedFileError returns an error if fewer bytes were read from a local file than its expected
// size. The expected size is -1 for a pipe.
func truncatedFileError(name string, got, size int64) error {
	if got >= size {
		return nil
	}
	return fmt.Errorf("%s was truncated while it was being read (got %d of %d bytes) and was not stored",
		name, got, size)
}

// upload atomically copies a local file into the store.
func (f *Ops) upload(ctx context.Context, s *fileStore, from, name string, mode sdfs.Mode) error {
	in, size, err := f.input(from)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	w, err := s.Create(ctx, name, mode)
	if errors.Is(err, sdfs.ErrExists) {
		return fmt.Errorf("%w; use -f to overwrite it", err)
	}
	if err != nil {
		return err
	}
	line := f.startTransferLine(name, size)
	counted := &counter{in: in}
	err = transfer(ctx, w, counted, line)
	line.Close()
	if err == nil {
		err = truncatedFileError(from, counted.n, size)
	}
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.Commit(ctx); err != nil {
		return errors.Join(err, w.Abort())
	}
	return nil
}

// counter is a reader that counts the bytes read.
type counter struct {
	in io.Reader
	n  int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	c.n += int64(n)
	return n, err
}

// input opens a local file, or standard input if path is "-". The returned size is -1 if it is
// unknown.
func (f *Ops) input(path string) (in io.ReadCloser, size int64, err error) {
	if path == "-" {
		return io.NopCloser(f.In), -1, nil
	}
	file, err := local.Open(path, path)
	if err != nil {
		return nil, 0, err
	}
	if size = file.Size(); size < 0 {
		if err := file.Close(); err != nil {
			return nil, 0, err
		}
		pipe, err := os.Open(path)
		return pipe, -1, err
	}
	return sectionCloser{io.NewSectionReader(file, 0, size), file}, size, nil
}

type sectionCloser struct {
	io.Reader
	io.Closer
}

// transfer copies the input to the output until EOF or until ctx is done.
func transfer(ctx context.Context, out io.Writer, in io.Reader, line *progress.Transfer) error {
	buf := make([]byte, transferBytes)
	for {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		n, err := in.Read(buf)
		if n > 0 {
			if _, err := out.Write(buf[:n]); err != nil {
				return err
			}
			line.Add(int64(n))
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// Get copies a file or directory out of the store.
func (f *Ops) Get(ctx context.Context, args []string) error {
	name, to := args[0], args[1]
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		from, done, err := f.source(ctx, s)
		if err != nil {
			return err
		}
		defer done()
		in, err := openUnlessDir(ctx, from, name)
		if errors.Is(err, sdfs.ErrNotFound) {
			list, bad := listDir(ctx, from, name)
			if bad != nil {
				return bad
			}
			if len(list) > 0 {
				return f.getDir(ctx, from, name, list, to)
			}
		}
		if err != nil {
			return err
		}
		defer in.Close() //nolint:errcheck // read-only
		line := f.startTransferLine(name, in.Size())
		defer line.Close()
		if to == "-" {
			return download(ctx, in, f.Out, line)
		}
		if info, err := os.Stat(to); err == nil && info.IsDir() {
			to = filepath.Join(to, path.Base(name))
		}
		mode := connect.MustFail
		if f.Force {
			mode = connect.Replace
		}
		err = downloadTo(ctx, in, to, mode, line)
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s already exists; use -f to overwrite it", to)
		}
		return err
	})
}

// openUnlessDir opens a stored file. It returns a not-found error if name ends with /.
func openUnlessDir(ctx context.Context, s *sdfs.Store, name string) (*sdfs.File, error) {
	if strings.HasSuffix(name, "/") {
		return nil, noDirError(name)
	}
	return s.OpenFile(ctx, name)
}

// downloadTo atomically copies a stored file to a local file.
func downloadTo(ctx context.Context, in *sdfs.File, to string, mode connect.WriteMode, line *progress.Transfer) error {
	out, err := local.Create(to, to, mode)
	if err != nil {
		return err
	}
	if err := download(ctx, in, out, line); err != nil {
		return errors.Join(err, out.Abort())
	}
	return out.Commit()
}

// source returns the store to read from. With --from, that store reads only one node's replicas.
// The caller must call the returned function.
func (f *Ops) source(ctx context.Context, s *fileStore) (from *sdfs.Store, done func(), err error) {
	switch {
	case f.From == "":
		return s.Store, func() {}, nil
	case s.remote == nil:
		return s.Store, func() {}, embeddedNode(f.From)
	}
	id, err := s.node(ctx, f.From)
	if err != nil {
		return nil, nil, err
	}
	from = s.remote.ReadingOnlyFrom(id, func(at time.Time) {
		f.Out.Noticef("the cluster has no leader; this result is based on one node's log, which ends at %s, "+
			"and may be stale", at.Format(time.DateTime))
	})
	return from, func() { _ = from.Close() }, nil // the store was only read from
}

// Cat writes files to the output.
func (f *Ops) Cat(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		for _, name := range args {
			if err := f.catFile(ctx, s.Store, name); err != nil {
				return err
			}
		}
		return nil
	})
}

func (f *Ops) catFile(ctx context.Context, s *sdfs.Store, name string) error {
	in, err := s.OpenFile(ctx, name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	line := f.startTransferLine(name, in.Size())
	defer line.Close()
	return download(ctx, in, f.Out, line)
}

// download copies an open stored file to the given writer.
func download(ctx context.Context, in *sdfs.File, out io.Writer, line *progress.Transfer) error {
	return in.CopyTo(ctx, func(p []byte) error {
		_, err := out.Write(p)
		line.Add(int64(len(p)))
		return err
	})
}
