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

// folderPrefix returns how the names of the files below a stored folder begin. The folder may be named with a / at its end, or without.
func folderPrefix(name string) string { return strings.TrimSuffix(name, "/") + "/" }

// escapeBraces writes the braces of a name, the only marks of patterns that a name may have, for a pattern.
var escapeBraces = strings.NewReplacer("{", `\{`, "}", `\}`)

// listFolder lists the files below a stored folder in name order; none if there is no such folder. Files that a cluster keeps for itself are left out
// unless the name is that of their folder, as in patterns.
func listFolder(ctx context.Context, s *sdfs.Store, name string) ([]sdfs.FileInfo, error) {
	prefix := folderPrefix(name)
	if sdfs.CheckName(strings.TrimSuffix(prefix, "/")) != nil {
		return nil, nil //nolint:nilerr // no folder has such a name
	}
	list, err := places.FindInStore(ctx, s, escapeBraces.Replace(prefix)+"**")
	return slices.DeleteFunc(list, func(info sdfs.FileInfo) bool { return !strings.HasPrefix(info.Name, prefix) }), err
}

// noFolderError is the error of a name that ends with / where no file is below it.
func noFolderError(name string) error {
	return &namespace.Refusal{Reason: sdfs.ErrNotFound, Name: name, Detail: "the folder has no files"}
}

// Move renames a file or directory.
func (f *Ops) Move(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		from, to := args[0], args[1]
		err := noFolderError(from)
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
		list, bad := listFolder(ctx, s.Store, from)
		if len(list) == 0 || bad != nil {
			return cmp.Or(bad, err)
		}
		return f.moveFolder(ctx, s, from, to, list)
	})
}

// moveFolder renames the files of a stored folder, which are listed. At most MaxRename of them get their names in one step.
func (f *Ops) moveFolder(ctx context.Context, s *fileStore, from, to string, list []sdfs.FileInfo) error {
	if _, err := s.Stat(ctx, strings.TrimSuffix(to, "/")); !errors.Is(err, sdfs.ErrNotFound) {
		return cmp.Or(err, fmt.Errorf("%q is a file, and %q a folder; nothing was moved", to, from))
	}
	there, err := listFolder(ctx, s.Store, to)
	if err != nil {
		return err
	}
	source, target := folderPrefix(from), folderPrefix(to)
	if len(there) > 0 && !strings.HasSuffix(from, "/") {
		target += path.Base(from) + "/"
	}
	if strings.HasPrefix(target, source) {
		return fmt.Errorf("%q cannot go into itself, %q", source, target)
	}
	taken := map[string]bool{}
	for _, info := range there {
		taken[info.Name] = !strings.HasPrefix(info.Name, source) // else it moves, too
	}
	renamings := make([]sdfs.Renaming, len(list))
	for i, info := range list {
		r := sdfs.Renaming{From: info.Name, To: target + strings.TrimPrefix(info.Name, source)}
		if taken[r.To] {
			return fmt.Errorf("%q: %w; nothing was moved", r.To, sdfs.ErrExists)
		}
		renamings[i] = r
	}
	// Of a/b/ in a/, a/b/x goes to a/x before a/b/b/x takes its name.
	slices.SortStableFunc(renamings, func(a, b sdfs.Renaming) int { return cmp.Compare(len(a.From), len(b.From)) })
	moved := 0
	for some := range slices.Chunk(renamings, sdfs.MaxRename) {
		if err := s.RenameAll(ctx, some); err != nil {
			return fmt.Errorf("%d of %s were moved to %s; the same command with %s moves the others: %w",
				moved, human.Count(int64(len(list)), "file"), target, places.ShellWord(source)+" "+places.ShellWord(target), err)
		}
		moved += len(some)
	}
	f.Out.Noticef("%s moved to %s", human.Count(int64(moved), "file"), target)
	return nil
}

// Remove removes files, directories and the matches of globs.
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
					errs = append(errs, fmt.Errorf("%s removed before that; the others are still there", human.Count(int64(removed), "file")))
				}
				break
			}
		}
		return errors.Join(errs...)
	})
}

// skippedNameError says why nothing was removed for a name. The names after it are removed still.
type skippedNameError struct{ error }

// removeNamed removes the file of a name; if there is none, with -r the folder, or what the name matches as a pattern. It returns how many files it removed.
func (f *Ops) removeNamed(ctx context.Context, s *sdfs.Store, name string) (removed int, err error) {
	missing := noFolderError(name)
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

// listToRemove lists the files of a folder, or those that a pattern matches. Without -r a folder is an error.
func (f *Ops) listToRemove(ctx context.Context, s *sdfs.Store, name string) ([]string, error) {
	list, err := listFolder(ctx, s, name)
	if len(list) > 0 && !f.Recursive {
		return nil, skippedNameError{fmt.Errorf("%q is a folder; -r removes it with its %s", name, human.Count(int64(len(list)), "file"))}
	}
	if len(list) == 0 && err == nil && connect.HasPattern(name) {
		pattern := name
		if f.Recursive {
			pattern = folderPrefix(name) + "**" // matches all that name does, too
		}
		list, err = places.FindInStore(ctx, s, pattern)
	}
	names := make([]string, len(list))
	for i, info := range list {
		names[i] = info.Name
	}
	return names, err
}

// removeListed removes files that were there a moment ago, all in one step unless some have gone meanwhile.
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
