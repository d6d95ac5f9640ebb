package sdfs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A WriterOutput is the serializable result of a Writer: a file, a piece of a file, or one file in
// a directory.
type WriterOutput struct {
	Entry    namespace.Entry // the entry that would commit this output alone
	Position int64           // sort key among the pieces of one file
	// Folder is the output directory, whose files are named in order of Position. It is zero if the
	// output is a single file.
	Folder      Folder
	Placeholder bool // keep the file only if no other files are written to its directory
}

// A Folder is a directory that a commit writes as a unit. It consists of all files whose names
// start with Name, which ends with a slash.
type Folder struct {
	Name string
	Mode Mode // Replace removes other files, Append picks unused numbers, MustNotExist requires an empty directory
}

// CreatePiece starts one piece of a file that several Writers write and commit together. The
// "place" argument is the piece's position in the file. The first piece is created by Create and
// has position 0, and the others follow in ascending order. ctx is used as in Create.
func (s *Store) CreatePiece(ctx context.Context, name string, place int64) (*Writer, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	w, err := s.newWriter(ctx, name, namespace.Append)
	if err != nil {
		return nil, err
	}
	w.position = place
	return w, nil
}

// CreateInFolder starts the file with the given number, counting from 0, in a directory. The
// "ending" argument is the suffix of the file's name. In MustNotExist mode, creating file 0 fails
// immediately if the directory is not empty. ctx is used as in Create.
func (s *Store) CreateInFolder(ctx context.Context, f Folder, number int, ending string) (*Writer, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	kind := namespace.Create
	if f.Mode == Replace {
		kind = namespace.Replace
	}
	w, err := s.newWriter(ctx, f.Name+partName(int64(number))+ending, kind)
	if err != nil {
		return nil, err
	}
	w.position, w.folder = int64(number), f
	if f.Mode == MustNotExist && number == 0 {
		if _, err := s.listFolder(ctx, f); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// partPrefix is the name prefix of the files in a Folder.
const partPrefix = "part-"

func partName(number int64) string { return fmt.Sprintf(partPrefix+"%05d", number) }

// partNumber returns the number in a name produced by partName, or -1 for any other name.
func partNumber(name string) int64 {
	digits, ok := strings.CutPrefix(name, partPrefix)
	if !ok {
		return -1
	}
	if i := strings.IndexFunc(digits, func(r rune) bool { return r < '0' || r > '9' }); i >= 0 {
		digits = digits[:i]
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil {
		return -1
	}
	return n
}

// CombineOutputs returns a single entry that commits all of the outputs. The caller that proposes
// the entry must own the blocks.
func (s *Store) CombineOutputs(ctx context.Context, list []WriterOutput) (namespace.Entry, error) {
	if err := s.beginCall(); err != nil {
		return namespace.Entry{}, err
	}
	defer s.endCall()
	e, err := s.combineOutputs(ctx, list)
	return e, s.backend.ExplainError(err)
}

func (s *Store) combineOutputs(ctx context.Context, list []WriterOutput) (namespace.Entry, error) {
	list, _ = splitPlaceholders(list)
	entries, folders := joinPieces(list), foldersOf(list)
	for _, f := range folders {
		own := map[string]bool{}
		for _, w := range list {
			if w.Folder == f {
				own[w.Entry.Name] = true
			}
		}
		have, err := s.listFolder(ctx, f)
		if err != nil {
			return namespace.Entry{}, err
		}
		switch f.Mode {
		case Replace:
			entries = replaceFolder(entries, have, own)
		case Append:
			renumber(entries, f, have, own)
		}
	}
	if len(entries) == 1 {
		return entries[0], nil
	}
	return namespace.Entry{Kind: namespace.Commit, List: entries}, nil
}

// Spare marks the file as a placeholder, which is kept only if no other files are written to its
// directory.
func (w *Writer) Spare() { w.placeholder = true }

// splitPlaceholders separates the outputs to keep from the unneeded placeholders.
func splitPlaceholders(list []WriterOutput) (wanted, spare []WriterOutput) {
	full := map[string]bool{}
	for _, w := range list {
		full[w.Folder.Name] = full[w.Folder.Name] || !w.Placeholder
	}
	for _, w := range list {
		if w.Placeholder && full[w.Folder.Name] {
			spare = append(spare, w)
		} else {
			wanted = append(wanted, w)
		}
	}
	return wanted, spare
}

// joinPieces returns one entry per file, with the pieces of each file concatenated in order.
func joinPieces(list []WriterOutput) []namespace.Entry {
	first := map[string]int{}
	for i, w := range list {
		if _, ok := first[w.Entry.Name]; !ok {
			first[w.Entry.Name] = i
		}
	}
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b WriterOutput) int {
		return cmp.Or(cmp.Compare(first[a.Entry.Name], first[b.Entry.Name]), cmp.Compare(a.Position, b.Position))
	})
	var entries []namespace.Entry
	for _, w := range list {
		last := len(entries) - 1
		if e := w.Entry; last >= 0 && entries[last].Name == e.Name && e.Kind == namespace.Append && e.File == 0 &&
			e.Generation == 0 && e.Version == 0 {
			entries[last].Blocks = append(entries[last].Blocks, e.Blocks...)
			continue
		}
		w.Entry.Blocks = slices.Clone(w.Entry.Blocks) // clone, because later pieces may be appended to the slice
		entries = append(entries, w.Entry)
	}
	return entries
}

func foldersOf(list []WriterOutput) []Folder {
	var all []Folder
	for _, w := range list {
		if w.Folder.Name != "" && !slices.Contains(all, w.Folder) {
			all = append(all, w.Folder)
		}
	}
	return all
}

// listFolder returns the existing files in a directory. In MustNotExist mode, it returns an error
// if there are any.
func (s *Store) listFolder(ctx context.Context, f Folder) ([]FileInfo, error) {
	have, err := s.backend.List(ctx, f.Name, "")
	if err == nil && len(have) > 0 && f.Mode == MustNotExist {
		err = &namespace.Refusal{Reason: ErrExists, Name: have[0].Name}
	}
	return have, err
}

// replaceFolder returns entries that replace the existing files with the written ones. The commit
// fails with a conflict if an existing file has changed by then, or if a written name has since
// been taken. Otherwise, two queries replacing the same directory concurrently could leave a mix of
// their files.
func replaceFolder(entries []namespace.Entry, existing []FileInfo, written map[string]bool) []namespace.Entry {
	versions := map[string]uint64{}
	for _, info := range existing {
		versions[info.Name] = info.Version
	}
	for i, e := range entries {
		if version, there := versions[e.Name]; written[e.Name] && there {
			entries[i].Version = version
		} else if written[e.Name] {
			entries[i].Kind, entries[i].Generation = namespace.Create, 1
		}
	}
	for _, info := range existing {
		if !written[info.Name] {
			entries = append(entries, namespace.Entry{Kind: namespace.Remove, Name: info.Name, Version: info.Version})
		}
	}
	return entries
}

// renumber renames the written files so that their numbers follow the existing ones.
func renumber(entries []namespace.Entry, f Folder, existing []FileInfo, written map[string]bool) {
	next := int64(0)
	for _, info := range existing {
		next = max(next, 1+partNumber(strings.TrimPrefix(info.Name, f.Name)))
	}
	for i, e := range entries {
		if written[e.Name] {
			part := strings.TrimPrefix(e.Name, f.Name)
			number := partNumber(part)
			entries[i].Name = f.Name + partName(next+number) + strings.TrimPrefix(part, partName(number))
		}
	}
}
