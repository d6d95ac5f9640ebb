package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// TablesOfName implements analyze.Catalog. Without a cluster, it searches the store first and then
// the current directory.
func (cat *catalog) TablesOfName(ctx context.Context, name string) ([]string, error) {
	found, err := cat.findTables(ctx, name, false)
	if err != nil || len(found) == 0 || registry.Lookup(found[0]).Managed {
		return found, err
	}
	stored, err := cat.storedTables(ctx, name, true)
	if len(stored) > 0 {
		cat.notices = append(cat.notices, fmt.Sprintf(
			"%s refers to the local file '%s' (an exact match), not to '%s' in the file store",
			name, found[0], stored[0]))
	}
	return found, err
}

// TablesOfNameInAnyCase implements analyze.Catalog.
func (cat *catalog) TablesOfNameInAnyCase(ctx context.Context, name string) ([]string, error) {
	return cat.findTables(ctx, name, true)
}

// ReadsLocalFiles implements analyze.Catalog.
func (cat *catalog) ReadsLocalFiles() bool { return !cat.opener.Store.Remote }

func nameMatcher(name string, anyCase bool) func(string) bool {
	return func(s string) bool { return s == name || anyCase && strings.EqualFold(s, name) }
}

// storedTables returns the tables and views in the store that have the given name. The store lists
// files by prefix, so two listings are needed: one for the name's first letter in uppercase and one
// for it in lowercase. All lookups in a statement share the listings.
func (cat *catalog) storedTables(ctx context.Context, name string, anyCase bool) ([]string, error) {
	schema, name := analyze.SplitSchema(name)
	dir := analyze.SchemaDirectory(schema)
	_, size := utf8.DecodeRuneInString(name)
	var rest strings.Builder
	for _, r := range name[size:] {
		if lower, upper := unicode.ToLower(r), unicode.ToUpper(r); lower != upper {
			fmt.Fprintf(&rest, "[%c%c%c]", lower, upper, r)
		} else {
			rest.WriteRune(r)
		}
	}
	initials := []string{name[:size]}
	if anyCase {
		initials = slices.Compact([]string{strings.ToLower(name[:size]), strings.ToUpper(name[:size])})
	}
	var names []string
	for _, initial := range initials {
		glob := dir + initial + rest.String() + "{.*,/**}"
		listed, ok := cat.storedNames[glob]
		if !ok {
			files, err := cat.opener.Store.List(ctx, glob)
			if err != nil {
				return nil, cat.recordFault(err)
			}
			for _, f := range files {
				listed = append(listed, strings.TrimPrefix(f.Name, dir))
			}
			cat.storedNames[glob] = listed
		}
		names = append(names, listed...)
	}
	found := tablesAmong(names, nameMatcher(name, anyCase))
	for i := range found {
		found[i] = dir + found[i]
	}
	return found, nil
}

func (cat *catalog) findTables(ctx context.Context, name string, anyCase bool) ([]string, error) {
	schema, bare := analyze.SplitSchema(name)
	if bare == "" || strings.ContainsAny(schema+bare, `*?[]{}\/`) {
		return nil, nil
	}
	found, err := cat.storedTables(ctx, name, anyCase)
	if err != nil || len(found) > 0 || cat.opener.Store.Remote || bare != name {
		return found, err
	}
	var names []string
	isName := nameMatcher(name, anyCase)
	here, _ := os.ReadDir(".") // a deleted directory has no tables
	for _, f := range here {
		switch {
		case !f.IsDir():
			names = append(names, f.Name())
		case isName(f.Name()):
			within, err := os.ReadDir(f.Name())
			if err != nil {
				return nil, err
			}
			for _, inner := range within {
				names = append(names, f.Name()+"/"+inner.Name())
			}
		}
	}
	for _, p := range tablesAmong(names, isName) {
		found = append(found, "./"+p)
	}
	return found, nil
}

// tablesAmong returns the files whose names, without the extension, match the table name. It also
// returns a glob for each matching directory, provided that all files in the directory have the
// same format.
func tablesAmong(names []string, isName func(string) bool) (found []string) {
	extensions := map[string][]string{} // keyed by directory
	for _, file := range names {
		if _, known := formats.DetectByName(file); !known && !strings.HasSuffix(file, analyze.ViewEnding) &&
			!strings.HasSuffix(file, analyze.MaterializedViewExtension) {
			continue
		}
		stem, extension, _ := strings.Cut(path.Base(file), ".")
		switch dir, _, nested := strings.Cut(file, "/"); {
		case nested && isName(dir) && !slices.Contains(extensions[dir], extension):
			extensions[dir] = append(extensions[dir], extension)
		case !nested && isName(stem):
			found = append(found, file)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(extensions)) {
		if len(extensions[dir]) == 1 {
			found = append(found, dir+"/**/*."+extensions[dir][0])
		}
	}
	return found
}

// dropTable removes the files of a table.
func (s *Session) dropTable(ctx context.Context, cat *catalog, m *analyze.DropTable, h Handler) error {
	store, err := cat.openStoreForChange(ctx)
	if err != nil {
		return err
	}
	files, err := places.FindInStore(ctx, store, m.Path)
	if err != nil {
		return err
	}
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = f.Name
	}
	if err := store.Remove(ctx, names...); err != nil {
		return err
	}
	if strings.HasSuffix(m.Path, analyze.ViewEnding) || analyze.IsMaterializedViewFile(m.Path) {
		h.Notice("view " + m.Name + " is dropped")
		return nil
	}
	h.Notice("table " + m.Name + " is dropped: " + human.Count(int64(len(names)), "file") +
		" removed from the file store")
	return nil
}

func (s *Session) renameTable(ctx context.Context, cat *catalog, m *analyze.RenameTable, h Handler) error {
	store, err := cat.openStoreForChange(ctx)
	if err != nil {
		return err
	}
	if err := store.Rename(ctx, m.From, m.To); err != nil {
		return err
	}
	h.Notice("renamed " + m.From + " to " + m.To + " in the file store")
	return nil
}

// openStoreForChange opens the store if the session may change tables and views.
func (cat *catalog) openStoreForChange(ctx context.Context) (*sdfs.Store, error) {
	if err := cat.checkMayAdminister(); err != nil {
		return nil, err
	}
	return cat.opener.Store.Open(ctx)
}

// maxViewBytes limits the size of a view definition.
const maxViewBytes = 1 << 20

// ReadView implements analyze.Catalog.
func (cat *catalog) ReadView(ctx context.Context, path string) (string, error) {
	store, err := cat.opener.Store.Open(ctx)
	if err != nil {
		return "", cat.recordFault(err)
	}
	f, err := store.OpenFile(ctx, path)
	if err != nil {
		return "", cat.recordFault(err)
	}
	defer f.Close() //nolint:errcheck // read-only
	if f.Size() > maxViewBytes {
		return "", fmt.Errorf("%s is too large to be a view definition", path)
	}
	text := make([]byte, f.Size())
	if _, err := f.ReadAt(text, 0); err != nil && !errors.Is(err, io.EOF) {
		return "", cat.recordFault(err)
	}
	return string(text), nil
}

// createView writes a view definition to the store.
func (s *Session) createView(ctx context.Context, cat *catalog, m *analyze.CreateView, h Handler) error {
	store, err := cat.openStoreForChange(ctx)
	if err != nil {
		return err
	}
	clear(cat.storedNames) // earlier statements may have created the table
	others, err := cat.storedTables(ctx, strings.TrimSuffix(m.Path, analyze.ViewEnding), false)
	if err != nil {
		return err
	}
	others = slices.DeleteFunc(others, func(p string) bool { return p == m.Path })
	mode := sdfs.MustNotExist
	if m.Replace {
		mode = sdfs.Replace
	}
	w, err := store.Create(ctx, m.Path, mode)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, m.Text+"\n"); err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.Commit(ctx); err != nil {
		return err
	}
	h.Notice("view " + m.Name + " is saved in the file store as " + m.Path)
	if len(others) > 0 { // this is not an error, because earlier releases accepted the statement
		h.Notice(
			fmt.Sprintf("the table '%s' has the same name, so %s is now ambiguous; 'rainsql fs rm %s' removes the view",
				others[0], m.Name, m.Path))
	}
	return nil
}
