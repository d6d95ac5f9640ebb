package engine

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// userTables tells the catalogs of the tables that a session can read by a name without quotes.
type userTables struct {
	ctx context.Context
	cat *catalog
}

// UserTables lists the tables that the session can read by a name without quotes.
func (s *Session) UserTables(ctx context.Context, withColumns bool) ([]pgcatalog.UserTable, error) {
	cat := newCatalog(s)
	defer cat.close()
	return userTables{ctx, cat}.UserTables(withColumns)
}

// UserTables implements pgcatalog.Source. A file that cannot be read is a table without columns.
func (u userTables) UserTables(withColumns bool) ([]pgcatalog.UserTable, error) {
	if found, ok := u.cat.userTables[withColumns]; ok { // a statement may read several catalogs, and find names by oids in each
		return slices.Clone(found), nil
	}
	store := u.cat.opener.Store
	files, err := store.List(u.ctx, "")
	if err != nil {
		return nil, err
	}
	tables := tablesOfFiles(files, "")
	if !store.Remote {
		for _, t := range tablesOfFiles(filesOfFolder("."), "./") {
			if !slices.ContainsFunc(tables, func(stored namedTable) bool { return stored.name == t.name }) {
				tables = append(tables, t)
			}
		}
	}
	out := make([]pgcatalog.UserTable, 0, len(tables))
	for _, t := range tables {
		table := pgcatalog.UserTable{Name: t.name, Bytes: t.bytes, Rows: -1}
		if u.ctx.Err() != nil {
			return nil, context.Cause(u.ctx)
		}
		if strings.HasSuffix(t.path, analyze.ViewEnding) {
			if table.Definition, err = u.cat.ReadView(u.ctx, t.path); err != nil {
				return nil, err
			}
		}
		if withColumns && table.Definition != "" {
			s := u.cat.session.engine.NewSession(nil)
			s.ForbidChanges("a view only reads") // planning runs queries, as for PIVOT
			s.ReserveStdin()
			table.Columns, _ = s.Schema(u.ctx, table.Definition) // a view of a table that is gone has none
		} else if withColumns {
			if found, err := u.cat.Table(u.ctx, t.path, connect.Options{}); err == nil {
				table.Columns = found.Schema
			}
		}
		table.Definition = secrets.Mask(table.Definition) // a view file can be uploaded without CREATE VIEW
		out = append(out, table)
	}
	u.cat.userTables[withColumns] = slices.Clone(out)
	return out, nil
}

// Client implements pgcatalog.Source.
func (u userTables) Client() *pgcatalog.Client { return u.cat.session.postgres }

// namedTable is a file, or a folder of files, that a name without quotes means.
type namedTable struct {
	name, path string
	bytes      int64
}

// tablesOfFiles returns the tables among files, in the order of their names. Where two fit a name, it means neither. prefix is put before their paths.
func tablesOfFiles(files []sdfs.FileInfo, prefix string) (tables []namedTable) {
	names, bytes := map[string][]string{}, map[string]int64{}
	for _, f := range files {
		name, _, nested := strings.Cut(f.Name, "/")
		if !nested {
			name, _, _ = strings.Cut(path.Base(f.Name), ".")
		}
		if name != "" && !strings.HasPrefix(f.Name, "system/") {
			names[name] = append(names[name], f.Name)
			bytes[name] += f.Size
		}
	}
	for name, files := range names {
		if found := tablesAmong(files, func(s string) bool { return s == name }); len(found) == 1 {
			tables = append(tables, namedTable{name, prefix + found[0], bytes[name]})
		}
	}
	slices.SortFunc(tables, func(a, b namedTable) int { return strings.Compare(a.name, b.name) })
	return tables
}

// filesOfFolder lists the data files of a folder on disk, and those right within its folders. One that cannot be read has none.
func filesOfFolder(folder string) (files []sdfs.FileInfo) {
	entries, _ := os.ReadDir(folder)
	add := func(name string, f os.DirEntry) {
		if _, known := formats.DetectByName(name); !known || strings.HasPrefix(f.Name(), ".") {
			return
		}
		if info, err := f.Info(); err == nil && info.Mode().IsRegular() {
			files = append(files, sdfs.FileInfo{Name: name, Size: info.Size()})
		}
	}
	for _, f := range entries {
		if !f.IsDir() {
			add(f.Name(), f)
			continue
		}
		within, _ := os.ReadDir(path.Join(folder, f.Name()))
		for _, inner := range within {
			add(f.Name()+"/"+inner.Name(), inner)
		}
	}
	return files
}
