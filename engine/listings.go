package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/sdfs"
)

// newDescription returns an empty DESCRIBE result.
func newDescription() listing.Table { return listing.NewTextTable("column_name", "column_type") }

func (s *Session) describe(schema types.Schema, h Handler) error {
	table := newDescription()
	for _, f := range schema {
		table.Add(f.Name, f.Type.String())
	}
	return sendListing(h, table)
}

func (s *Session) show(ctx context.Context, what string, h Handler) error {
	t, err := s.systemListing(ctx, what)
	if len(t.Schema) == 0 {
		return err
	}
	return errors.Join(sendListing(h, t), err)
}

// systemListing returns the result of a SHOW statement. If it returns both a table and an error,
// the error describes what is missing.
func (s *Session) systemListing(ctx context.Context, what string) (listing.Table, error) {
	switch what {
	case "SETTINGS":
		table := listing.NewTextTable("name", "value", "description")
		for _, st := range setting.All() {
			value := st.Default
			if v, ok := s.settings[st.Name]; ok {
				value = v
			}
			table.Add(st.Name, value, st.Description)
		}
		return table, nil
	case "FILES":
		found, err := s.engine.Files(ctx, "")
		if ctx.Err() != nil {
			return listing.Table{}, context.Cause(ctx)
		}
		if err != nil {
			return listing.Table{}, err
		}
		return FileListing(found), nil
	case "FUNCTIONS":
		table := listing.NewTextTable("name", "category", "signatures", "description", "example", "result", "aliases")
		for _, f := range expr.Functions() {
			table.Add(f.Name, f.Category, strings.Join(f.Signatures, "; "), f.Description, f.Example, f.Result,
				strings.Join(f.Aliases, ", "))
		}
		return table, nil
	}
	if jobs, ok := s.engine.cfg.Jobs.(listedJobs); ok && what == "JOBS" {
		return jobs.Listing(ctx)
	}
	if s.engine.cfg.Listings == nil {
		return listing.Table{}, fmt.Errorf("SHOW %s requires a cluster", what)
	}
	return s.engine.cfg.Listings(ctx, what)
}

// SystemTable implements analyze.Catalog.
func (cat *catalog) SystemTable(ctx context.Context, name string) (*listing.Table, []string, error) {
	cat.read.Volatile = true
	if strings.Contains(name, ".") {
		t, found, err := pgcatalog.Table(name, userTables{ctx, cat})
		switch {
		case err != nil:
			return nil, nil, cat.recordFault(err)
		case !found:
			return nil, nil, nil
		}
		return &t, nil, nil
	}
	names := []string{"files", "functions", "settings"}
	if cat.session.engine.cfg.Listings != nil {
		names = append(names, analyze.ClusterTables...)
	} else if _, ok := cat.jobs.(listedJobs); ok {
		names = append(names, "jobs")
	}
	if !slices.Contains(names, name) {
		if cat.opener.Store.Remote {
			names = append(names, "logs")
		}
		slices.Sort(names)
		return nil, names, nil
	}
	t, err := cat.session.systemListing(ctx, strings.ToUpper(name))
	if err != nil && len(t.Schema) > 0 { // the result is partial, for example because a server is unreachable
		cat.notices = append(cat.notices, fmt.Sprintf("system.%s is incomplete: %s", name, err))
		err = nil
	}
	if err != nil {
		return nil, names, cat.recordFault(err)
	}
	return &t, names, nil
}

// FileListing returns the result of SHOW FILES.
func FileListing(files []sdfs.FileInfo) listing.Table {
	var l listing.Table
	l.Column("name", types.STRING)
	l.Column("bytes", types.INT)
	l.Column("blocks", types.INT)
	l.Column("created", types.TIMESTAMP)
	l.Column("modified", types.TIMESTAMP)
	for _, f := range files {
		l.Add(f.Name, f.Size, f.Blocks, f.Created, f.Modified)
	}
	return l
}

func sendListing(h Handler, l listing.Table) error {
	out, err := h.Rows(l.Schema)
	if err != nil {
		return err
	}
	return l.WriteTo(out)
}
