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

// putFolder copies the files of a local folder, those below it too, to names below a prefix, which ends with /.
func (f *Ops) putFolder(ctx context.Context, s *fileStore, dir, prefix string) error {
	list, left, err := folderInputs(dir, prefix)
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
			return fmt.Errorf("%q: %w; nothing was copied, -f replaces files", in.Name, sdfs.ErrExists)
		}
		list[i].Replace = f.Force
	}
	line := f.startTransferLine(prefix, -1)
	n, err := s.WriteAll(ctx, list, sdfs.WriteOptions{Progress: line.Set})
	line.Close()
	if err != nil {
		return fmt.Errorf("%d of %s were copied: %w", n, human.Count(int64(len(list)), "file"), err)
	}
	f.Out.Noticef("%s copied to %s", human.Count(int64(n), "file"), prefix)
	if left > 0 {
		f.Out.Noticef("%d left out: only files are copied, not links to folders, devices or pipes", left)
	}
	return nil
}

// folderInputs lists the files below a folder, and counts what is none.
func folderInputs(dir, prefix string) (list []sdfs.InputFile, left int, err error) {
	err = filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := os.Stat(name) // of what a link leads to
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
		in := sdfs.InputFile{Name: path.Join(prefix, filepath.ToSlash(below)), Size: info.Size(), Copy: func(_ context.Context, to io.Writer) error {
			return copyLocal(name, info.Size(), to)
		}}
		list = append(list, in)
		return sdfs.CheckName(in.Name)
	})
	return list, left, err
}

// copyLocal copies as many bytes of a local file as it had when the copy began.
func copyLocal(name string, size int64, to io.Writer) error {
	in, err := os.Open(name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // only read
	n, err := io.CopyBuffer(struct{ io.Writer }{to}, io.LimitReader(in, size), make([]byte, min(size+1, transferBytes)))
	if err != nil {
		return err
	}
	return truncatedFileError(name, n, size)
}

// parallelDownloads is how many files of a folder are copied at once: each waits for a disk or a network.
const parallelDownloads = 8

// localCopy is a stored file that getFolder copies.
type localCopy struct {
	sdfs.FileInfo
	path    string
	replace bool // the path has a file
}

// getFolder copies the files of a stored folder, which are listed, to their paths below a local one. Files that cannot be read are listed, and left out.
func (f *Ops) getFolder(ctx context.Context, s *sdfs.Store, name string, list []sdfs.FileInfo, dir string) error {
	if dir == "-" {
		return fmt.Errorf("%q is a folder: name a local one for its %s", name, human.Count(int64(len(list)), "file"))
	}
	if info, err := os.Stat(dir); err == nil && info.IsDir() && !strings.HasSuffix(name, "/") {
		dir = filepath.Join(dir, path.Base(name))
	}
	copies, err := f.localCopies(list, folderPrefix(name), dir)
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
		return fmt.Errorf("%d of %s were copied to %s; -f copies all again: %w", copied.Load(), human.Count(int64(len(list)), "file"), dir, err)
	}
	if err != nil {
		return fmt.Errorf("nothing was copied: %w", err)
	}
	f.Out.Noticef("%s copied to %s", human.Count(copied.Load(), "file"), dir)
	damaged = slices.DeleteFunc(damaged, func(e *sdfs.CorruptError) bool { return e == nil })
	if len(damaged) > 0 {
		f.Out.Noticef("these cannot be read, and were left out:")
	}
	return f.showDamaged(damaged)
}

// localCopies returns where the files below a prefix go in a local folder. It refuses what a disk cannot have, and without -f files that are there.
func (f *Ops) localCopies(list []sdfs.FileInfo, prefix, dir string) ([]localCopy, error) {
	names := make(map[string]bool, len(list))
	for _, info := range list {
		names[info.Name] = true
	}
	copies := make([]localCopy, len(list))
	for i, info := range list {
		for folder := path.Dir(info.Name); len(folder) > len(prefix); folder = path.Dir(folder) {
			if names[folder] {
				return nil, fmt.Errorf("%q is a file and a folder, which a disk cannot have: copy the file first and rename it in the store; nothing was copied", folder)
			}
		}
		below := filepath.FromSlash(strings.TrimPrefix(info.Name, prefix))
		if !filepath.IsLocal(below) {
			return nil, fmt.Errorf("%q: this machine cannot have a file of that name; nothing was copied", info.Name)
		}
		c := localCopy{FileInfo: info, path: filepath.Join(dir, below)}
		if there, err := os.Stat(c.path); err == nil {
			if there.IsDir() {
				return nil, fmt.Errorf("%s: is a folder, and %q a file; nothing was copied", c.path, info.Name)
			}
			if !f.Force {
				return nil, fmt.Errorf("%s: exists already; nothing was copied, -f replaces files", c.path)
			}
			c.replace = true
		}
		copies[i] = c
	}
	return copies, nil
}

// download copies the file, and makes the folders above it.
func (c localCopy) download(ctx context.Context, s *sdfs.Store, line *progress.Transfer) error {
	in, err := s.OpenFile(ctx, c.Name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // only read
	if err := os.MkdirAll(filepath.Dir(c.path), 0o777); err != nil {
		return err
	}
	mode := connect.MustFail // also with -f: on a disk that ignores case two names may mean one file
	if c.replace {
		mode = connect.Replace
	}
	return downloadTo(ctx, in, c.path, mode, line)
}
