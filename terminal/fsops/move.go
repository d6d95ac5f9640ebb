package fsops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// dirPrefix returns a directory name with a trailing /, which is the prefix of its files' names.
func dirPrefix(name string) string { return strings.TrimSuffix(name, "/") + "/" }

// escapeBraces escapes a name for use in a glob. Braces are the only glob metacharacters that a
// name may contain.
var escapeBraces = strings.NewReplacer("{", `\{`, "}", `\}`)

// listDir returns the files under a stored directory, sorted by name, or nil if the directory does
// not exist. As with globs, system files are omitted unless name refers to their directory.
func listDir(ctx context.Context, s *sdfs.Store, name string) ([]sdfs.FileInfo, error) {
	prefix := dirPrefix(name)
	if sdfs.CheckName(strings.TrimSuffix(prefix, "/")) != nil {
		return nil, nil //nolint:nilerr // an invalid name cannot be a directory
	}
	list, err := places.FindInStore(ctx, s, escapeBraces.Replace(prefix)+"**")
	return slices.DeleteFunc(list, func(info sdfs.FileInfo) bool { return !strings.HasPrefix(info.Name, prefix) }), err
}

// noDirError returns the error for a directory name that has no files under it.
func noDirError(name string) error {
	return &namespace.Refusal{Reason: sdfs.ErrNotFound, Name: name, Detail: "the directory has no files"}
}

// Move renames a file or directory.
func (f *Ops) Move(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		from, to := args[0], args[1]
		err := noDirError(from)
		if !strings.HasSuffix(from, "/") {
			as := to
			if strings.HasSuffix(to, "/") {
				as += path.Base(from)
			}
			err = s.Rename(ctx, from, as)
		}
		if !errors.Is(err, sdfs.ErrNotFound) {
			return err
		}
		list, bad := listDir(ctx, s.Store, from)
		if len(list) == 0 || bad != nil {
			return cmp.Or(bad, err)
		}
		return f.moveDir(ctx, s, from, to, list)
	})
}

// moveDir renames the listed files of a stored directory, in atomic batches of at most MaxRename.
func (f *Ops) moveDir(ctx context.Context, s *fileStore, from, to string, list []sdfs.FileInfo) error {
	if _, err := s.Stat(ctx, strings.TrimSuffix(to, "/")); !errors.Is(err, sdfs.ErrNotFound) {
		return cmp.Or(err, fmt.Errorf("%q is a file, but %q is a directory; nothing was moved", to, from))
	}
	there, err := listDir(ctx, s.Store, to)
	if err != nil {
		return err
	}
	source, target := dirPrefix(from), dirPrefix(to)
	if len(there) > 0 && !strings.HasSuffix(from, "/") {
		target += path.Base(from) + "/"
	}
	if strings.HasPrefix(target, source) {
		return fmt.Errorf("cannot move %q into its own subdirectory %q", source, target)
	}
	taken := map[string]bool{}
	for _, info := range there {
		taken[info.Name] = !strings.HasPrefix(info.Name, source) // files under the source directory are being moved too
	}
	renamings := make([]sdfs.Renaming, len(list))
	for i, info := range list {
		r := sdfs.Renaming{From: info.Name, To: target + strings.TrimPrefix(info.Name, source)}
		if taken[r.To] {
			return fmt.Errorf("%q: %w; nothing was moved", r.To, sdfs.ErrExists)
		}
		renamings[i] = r
	}
	// Rename shorter names first. When a/b/ moves to a/, a/b/x must become a/x before a/b/b/x
	// becomes a/b/x.
	slices.SortStableFunc(renamings, func(a, b sdfs.Renaming) int { return cmp.Compare(len(a.From), len(b.From)) })
	moved := 0
	for some := range slices.Chunk(renamings, sdfs.MaxRename) {
		if err := s.RenameAll(ctx, some); err != nil {
			return fmt.Errorf("moved only %d of %s to %s; rerun the command with %s to move the rest: %w",
				moved, human.Count(int64(len(list)), "file"), target,
				places.ShellWord(source)+" "+places.ShellWord(target), err)
		}
		moved += len(some)
	}
	f.Out.Noticef("%s moved to %s", human.Count(int64(moved), "file"), target)
	return nil
}

// Remove removes files, directories and files that match globs.
func (f *Ops) Remove(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		removed := 0
		var errs []error
		for _, name := range args {
			n, err := f.removeNamed(ctx, s.Store, name)
			removed += n
			if err != nil {
				errs = append(errs, err)
			}
			if _, skipped := errors.AsType[skippedNameError](err); err != nil && !skipped {
				if removed > 0 {
					errs = append(errs, fmt.Errorf("%s removed before the error; the remaining files were not removed",
						human.Count(int64(removed), "file")))
				}
				break
			}
		}
		return errors.Join(errs...)
	})
}

// A skippedNameError reports why nothing was removed for one argument. The remaining arguments are
// still processed.
type skippedNameError struct{ error }

// removeNamed removes the named file. If there is no such file, it removes the directory with that
// name (with -r), or treats the name as a glob and removes the matching files. It returns the
// number of files removed.
func (f *Ops) removeNamed(ctx context.Context, s *sdfs.Store, name string) (removed int, err error) {
	missing := noDirError(name)
	if !strings.HasSuffix(name, "/") {
		missing = s.Remove(ctx, name)
	}
	switch pattern := connect.HasPattern(name); {
	case missing == nil:
		return 1, nil
	case errors.Is(missing, sdfs.ErrName) && !pattern:
		return 0, skippedNameError{missing}
	case !errors.Is(missing, sdfs.ErrNotFound) && !errors.Is(missing, sdfs.ErrName):
		return 0, missing
	case pattern:
		missing = fmt.Errorf("no file matches %q", name)
	}
	list, err := f.listToRemove(ctx, s, name)
	if err == nil && len(list) == 0 && !f.Force {
		return 0, skippedNameError{missing}
	}
	for some := range slices.Chunk(list, sdfs.MaxRemove) {
		n, err := removeListed(ctx, s, some)
		removed += n
		if err != nil {
			return removed, err
		}
	}
	return removed, err
}

// listToRemove returns the files in the named directory, or the files that match name as a glob.
// Without -r, a directory is an error.
func (f *Ops) listToRemove(ctx context.Context, s *sdfs.Store, name string) ([]string, error) {
	list, err := listDir(ctx, s, name)
	if len(list) > 0 && !f.Recursive {
		return nil, skippedNameError{
			fmt.Errorf("%q is a directory; use -r to remove it and its %s",
				name, human.Count(int64(len(list)), "file")),
		}
	}
	if len(list) == 0 && err == nil && connect.HasPattern(name) {
		pattern := name
		if f.Recursive {
			pattern = dirPrefix(name) + "**" // this glob also matches everything that the original name matches
		}
		list, err = places.FindInStore(ctx, s, pattern)
	}
	names := make([]string, len(list))
	for i, info := range list {
		names[i] = info.Name
	}
	return names, err
}

// removeListed removes the files atomically. If some no longer exist, it removes the rest one at a
// time.
func removeListed(ctx context.Context, s *sdfs.Store, names []string) (int, error) {
	err := s.Remove(ctx, names...)
	if err == nil {
		return len(names), nil
	}
	if !errors.Is(err, sdfs.ErrNotFound) {
		return 0, err
	}
	removed := 0
	for _, name := range names {
		switch err := s.Remove(ctx, name); {
		case err == nil:
			removed++
		case !errors.Is(err, sdfs.ErrNotFound):
			return removed, err
		}
	}
	return removed, nil
}
