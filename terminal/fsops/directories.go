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
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/progress"
)

// putDir recursively copies a local directory into the store under prefix, which ends with /.
func (f *Ops) putDir(ctx context.Context, s *fileStore, dir, prefix string) error {
	list, left, err := dirInputs(dir, prefix)
	if err != nil {
		return err
	}
	there, err := s.List(ctx, strings.NewReplacer("{", `\{`, "}", `\}`).Replace(prefix)+"**")
	if err != nil {
		return err
	}
	taken := map[string]bool{}
	for _, info := range there {
		taken[info.Name] = true
	}
	for i, in := range list {
		if taken[in.Name] && !f.Force {
			return fmt.Errorf("%q: %w; nothing was copied; use -f to overwrite files", in.Name, sdfs.ErrExists)
		}
		list[i].Replace = f.Force
	}
	line := f.startTransferLine(prefix, -1)
	n, err := s.WriteAll(ctx, list, sdfs.WriteOptions{Progress: line.Set})
	line.Close()
	if err != nil {
		return fmt.Errorf("copied only %d of %s: %w", n, human.Count(int64(len(list)), "file"), err)
	}
	f.Out.Noticef("%s copied to %s", human.Count(int64(n), "file"), prefix)
	if left > 0 {
		f.Out.Noticef("%d skipped: symbolic links to directories, devices and pipes are not copied", left)
	}
	return nil
}

// dirInputs lists the regular files under dir and counts the entries that it skips.
func dirInputs(dir, prefix string) (list []sdfs.InputFile, left int, err error) {
	err = filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := os.Stat(name) // follows symbolic links
		if errors.Is(err, fs.ErrNotExist) {
			info, err = nil, nil
		}
		if err != nil {
			return err
		}
		if info == nil || !info.Mode().IsRegular() {
			left++
			return nil
		}
		below, err := filepath.Rel(dir, name)
		if err != nil {
			return err
		}
		in := sdfs.InputFile{
			Name: path.Join(prefix, filepath.ToSlash(below)), Size: info.Size(),
			Copy: func(_ context.Context, to io.Writer) error {
				return copyLocal(name, info.Size(), to)
			},
		}
		list = append(list, in)
		return sdfs.CheckName(in.Name)
	})
	return list, left, err
}

// copyLocal copies a local file, up to the size that the file had when it was listed.
func copyLocal(name string, size int64, to io.Writer) error {
	in, err := os.Open(name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	n, err := io.CopyBuffer(struct{ io.Writer }{to}, io.LimitReader(in, size), make([]byte, min(size+1, transferBytes)))
	if err != nil {
		return err
	}
	return truncatedFileError(name, n, size)
}

// parallelDownloads is the number of files downloaded concurrently, to hide disk and network
// latency.
const parallelDownloads = 8

// A localCopy is a stored file and the local path that getDir copies it to.
type localCopy struct {
	sdfs.FileInfo
	path    string
	replace bool // a file already exists at the local path
}

// getDir copies the listed files of a stored directory into a local directory. Unreadable files are
// skipped and reported.
func (f *Ops) getDir(ctx context.Context, s *sdfs.Store, name string, list []sdfs.FileInfo, dir string) error {
	if dir == "-" {
		return fmt.Errorf("%q is a directory; specify a local directory for its %s",
			name, human.Count(int64(len(list)), "file"))
	}
	if info, err := os.Stat(dir); err == nil && info.IsDir() && !strings.HasSuffix(name, "/") {
		dir = filepath.Join(dir, path.Base(name))
	}
	copies, err := f.localCopies(list, dirPrefix(name), dir)
	if err != nil {
		return err
	}
	total := int64(0)
	for _, c := range copies {
		total += c.Size
	}
	line := f.startTransferLine(name, total)
	var copied atomic.Int64
	damaged := make([]*sdfs.CorruptError, len(copies))
	calls, within := errgroup.WithContext(ctx)
	calls.SetLimit(parallelDownloads)
	for i, c := range copies {
		if within.Err() != nil {
			break
		}
		calls.Go(func() error {
			err := c.download(within, s, line)
			if err == nil {
				copied.Add(1)
			} else if bad, ok := errors.AsType[*sdfs.CorruptError](err); ok {
				damaged[i], err = bad, nil
			}
			return err
		})
	}
	err = calls.Wait()
	line.Close()
	if err == nil {
		err = ctx.Err()
	}
	if err != nil && copied.Load() > 0 {
		return fmt.Errorf("copied only %d of %s to %s; use -f to copy all files again: %w",
			copied.Load(), human.Count(int64(len(list)), "file"), dir, err)
	}
	if err != nil {
		return fmt.Errorf("nothing was copied: %w", err)
	}
	f.Out.Noticef("%s copied to %s", human.Count(copied.Load(), "file"), dir)
	damaged = slices.DeleteFunc(damaged, func(e *sdfs.CorruptError) bool { return e == nil })
	if len(damaged) > 0 {
		f.Out.Noticef("the following files could not be read and were skipped:")
	}
	return f.showDamaged(damaged)
}

// localCopies maps the files under prefix to paths in the local directory dir. It rejects names
// that the local file system cannot represent and, without -f, files that already exist.
func (f *Ops) localCopies(list []sdfs.FileInfo, prefix, dir string) ([]localCopy, error) {
	names := make(map[string]bool, len(list))
	for _, info := range list {
		names[info.Name] = true
	}
	copies := make([]localCopy, len(list))
	for i, info := range list {
		for parent := path.Dir(info.Name); len(parent) > len(prefix); parent = path.Dir(parent) {
			if names[parent] {
				return nil, fmt.Errorf("%q is both a file and a directory, which a local file system does not allow; "+
					"nothing was copied; copy that file separately, rename it in the store, and retry", parent)
			}
		}
		below := filepath.FromSlash(strings.TrimPrefix(info.Name, prefix))
		if !filepath.IsLocal(below) {
			return nil, fmt.Errorf("%q is not a valid file name on this system; nothing was copied", info.Name)
		}
		c := localCopy{FileInfo: info, path: filepath.Join(dir, below)}
		if there, err := os.Stat(c.path); err == nil {
			if there.IsDir() {
				return nil, fmt.Errorf("%s is a directory, but %q is a file; nothing was copied", c.path, info.Name)
			}
			if !f.Force {
				return nil, fmt.Errorf("%s already exists; nothing was copied; use -f to overwrite files", c.path)
			}
			c.replace = true
		}
		copies[i] = c
	}
	return copies, nil
}

// download copies the file, creating its parent directories.
func (c localCopy) download(ctx context.Context, s *sdfs.Store, line *progress.Transfer) error {
	in, err := s.OpenFile(ctx, c.Name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	if err := os.MkdirAll(filepath.Dir(c.path), 0o777); err != nil {
		return err
	}
	mode := connect.MustFail // fail even with -f, because two names can collide on a case-insensitive disk
	if c.replace {
		mode = connect.Replace
	}
	return downloadTo(ctx, in, c.path, mode, line)
}
