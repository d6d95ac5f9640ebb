package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// TablesOfName implements analyze.Catalog: those of the store or, without a cluster, else those of the current folder.
func (cat *catalog) TablesOfName(ctx context.Context, name string) ([]string, error) {
	if name == "" || strings.ContainsAny(name, `*?[]{}\/`) {
		return nil, nil
	}
	files, err := cat.opener.Store.List(ctx, name+"/**")
	if err != nil {
		return nil, cat.recordFault(err)
	}
	more, err := cat.opener.Store.List(ctx, name+".*")
	if err != nil {
		return nil, cat.recordFault(err)
	}
	var names []string
	for _, f := range append(files, more...) {
		names = append(names, f.Name)
	}
	found := tablesAmong(names, name)
	if len(found) > 0 || cat.opener.Store.Remote {
		return found, nil
	}
	names = nil
	here, _ := os.ReadDir(".") // in a folder that is gone a name means nothing
	for _, f := range here {
		switch {
		case !f.IsDir():
			names = append(names, f.Name())
		case f.Name() == name:
			within, err := os.ReadDir(name)
			if err != nil {
				return nil, err
			}
			for _, inner := range within {
				names = append(names, name+"/"+inner.Name())
			}
		}
	}
	for _, p := range tablesAmong(names, name) {
		found = append(found, "./"+p)
	}
	return found, nil
}

// tablesAmong returns the files that have a name but for their ending, and a pattern for the folder of that name if it has files of one format.
func tablesAmong(names []string, name string) (found []string) {
	var endings []string // of the files in the folder
	for _, file := range names {
		if _, known := formats.DetectByName(file); !known && !strings.HasSuffix(file, analyze.ViewEnding) {
			continue
		}
		stem, ending, _ := strings.Cut(path.Base(file), ".")
		switch folder, _, nested := strings.Cut(file, "/"); {
		case nested && folder == name && !slices.Contains(endings, ending):
			endings = append(endings, ending)
		case !nested && stem == name:
			found = append(found, file)
		}
	}
	if len(endings) == 1 {
		found = append(found, name+"/**/*."+endings[0])
	}
	return found
}

// dropTable removes the files of a table.
func (s *Session) dropTable(ctx context.Context, cat *catalog, m *analyze.DropTable, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	store, err := cat.opener.Store.Open(ctx)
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
	if strings.HasSuffix(m.Path, analyze.ViewEnding) {
		h.Notice("view " + m.Name + " is dropped")
		return nil
	}
	h.Notice("table " + m.Name + " is dropped: " + human.Count(int64(len(names)), "file") + " removed from the file store")
	return nil
}

// maxViewBytes bounds the text of a view.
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
	defer f.Close() //nolint:errcheck // it was only read
	if f.Size() > maxViewBytes {
		return "", fmt.Errorf("%s is too long for a view", path)
	}
	text := make([]byte, f.Size())
	if _, err := f.ReadAt(text, 0); err != nil && !errors.Is(err, io.EOF) {
		return "", cat.recordFault(err)
	}
	return string(text), nil
}

// createView writes the text of a view into the store.
func (s *Session) createView(ctx context.Context, cat *catalog, m *analyze.CreateView, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	store, err := cat.opener.Store.Open(ctx)
	if err != nil {
		return err
	}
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
	h.Notice("view " + m.Name + " is kept in the file store, as " + m.Path)
	return nil
}
