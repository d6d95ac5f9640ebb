package engine

import (
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// userTables supplies the PostgreSQL catalogs with a list of the tables that a session can
// reference by an unquoted name.
type userTables struct {
	ctx context.Context
	cat *catalog
}

// UserTables lists the tables that the session can reference by an unquoted name.
func (s *Session) UserTables(ctx context.Context, withColumns bool) ([]pgcatalog.UserTable, error) {
	cat := newCatalog(s)
	defer cat.close()
	return userTables{ctx, cat}.UserTables(withColumns)
}

// UserTables implements pgcatalog.Source. An unreadable file is listed as a table without columns.
func (u userTables) UserTables(withColumns bool) ([]pgcatalog.UserTable, error) {
	// One statement may read several catalogs and resolve OIDs in each, so the list is cached.
	if found, ok := u.cat.userTables[withColumns]; ok {
		return slices.Clone(found), nil
	}
	store := u.cat.opener.Store
	files, err := store.List(u.ctx, "")
	if err != nil {
		return nil, err
	}
	var tables []namedTable
	bySchema := u.cat.session.filesBySchema(files)
	for _, schema := range slices.Sorted(maps.Keys(bySchema)) {
		tables = append(tables, tablesOfFiles(bySchema[schema], analyze.SchemaDirectory(schema))...)
	}
	if !store.Remote {
		for _, t := range tablesOfFiles(dataFilesIn("."), "./") {
			if !slices.ContainsFunc(tables, func(stored namedTable) bool {
				return stored.name == t.name && stored.schema() == t.schema()
			}) {
				tables = append(tables, t)
			}
		}
	}
	out := make([]pgcatalog.UserTable, 0, len(tables))
	for _, t := range tables {
		table := pgcatalog.UserTable{
			Schema: t.schema(), Name: t.name, Bytes: t.bytes, Rows: -1,
			Materialized: analyze.IsMaterializedViewFile(t.path),
			Temporary:    strings.HasPrefix(t.schema(), analyze.TempSchemaPrefix),
		}
		if u.ctx.Err() != nil {
			return nil, context.Cause(u.ctx)
		}
		if strings.HasSuffix(t.path, analyze.ViewEnding) {
			if table.Definition, err = u.cat.ReadView(u.ctx, t.path); err != nil {
				return nil, err
			}
		}
		if strings.HasSuffix(t.path, analyze.MaterializedViewExtension) {
			if view, err := stream.OpenView(u.ctx, u.cat.opener, t.path); err == nil {
				table.Columns, table.Bytes, table.Definition = view.Columns, view.Scan.Bytes, view.Query
			}
		} else if withColumns && table.Definition != "" {
			s := u.cat.session.engine.NewSession(nil)
			s.ForbidChanges("views are read-only") // planning can run queries, for example for PIVOT
			s.ReserveStdin()
			table.Columns, _ = s.Schema(u.ctx, table.Definition) // a view over a dropped table has no columns
		} else if withColumns || table.Materialized {
			if found, err := u.cat.Table(u.ctx, t.path, connect.Options{}); err == nil {
				table.Columns = found.Schema
				table.Constraints, _ = analyze.DefinitionOf(found) // a table with a damaged definition is still listed
				table.Definition = table.Constraints.Query
			}
		}
		// Mask secrets here, since a view file can be uploaded without CREATE VIEW.
		table.Definition = secrets.Mask(table.Definition)
		out = append(out, table)
	}
	u.cat.userTables[withColumns] = slices.Clone(out)
	return out, nil
}

// Schemas implements pgcatalog.Source.
func (u userTables) Schemas() ([]string, error) { return u.cat.session.Schemas(u.ctx) }

// Client implements pgcatalog.Source.
func (u userTables) Client() *pgcatalog.Client { return u.cat.session.postgres }

// A namedTable is a file or directory that an unquoted name refers to.
type namedTable struct {
	name, path string
	bytes      int64
}

func (t namedTable) schema() string {
	schema, _ := analyze.SplitSchema(t.path)
	return schema
}

// tablesOfFiles groups files into tables, sorted by name. Ambiguous names are omitted. The prefix
// is prepended to each path.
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

// dataFilesIn lists the data files in a local directory and its immediate subdirectories.
// Unreadable directories are treated as empty.
func dataFilesIn(folder string) (files []sdfs.FileInfo) {
	entries, _ := os.ReadDir(folder)
	add := func(name string, f os.DirEntry) {
		if _, known := formats.DetectByName(name); !known || strings.HasPrefix(f.Name(), ".") {
			return
		}
		if info, err := f.Info(); err == nil && info.Mode().IsRegular() && !isOwnOutput(info) {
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

// isOwnOutput reports whether this process writes its output or its log to a file.
func isOwnOutput(file os.FileInfo) bool {
	return slices.ContainsFunc([]*os.File{os.Stdout, os.Stderr}, func(f *os.File) bool {
		info, err := f.Stat()
		return err == nil && os.SameFile(info, file)
	})
}
