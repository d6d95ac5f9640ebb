package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// catalog answers planning about the sources and targets of a script, and gathers what the user should know of them. What it opens it leaves to
// here, for the run that follows. It implements analyze.Catalog.
type catalog struct {
	opener      *places.SessionOpener
	tables      map[string]*analyze.Table      // what planning has looked at, so that it looks once
	storedNames map[string][]string            // the results of listings for table names, by glob
	userTables  map[bool][]pgcatalog.UserTable // the tables that pg_catalog lists, without and with columns
	streams     map[string]*plannedPipe        // by path: sources that can be read only once
	sources     *stream.Sources                // those that are followed
	faults      []error                        // of the store, that planning has met

	session           *Session // whose settings and cluster tables of the system list
	budget            *planningBudget
	jobs              Jobs            // nil: there is no cluster
	shipped           []sdfs.FileInfo // the files of system.logs, when the statement at hand was planned
	notices           []string        // notices to the user about the files that planning has looked at
	reportedNotices   []string        // those that the user knows
	planned           []plannedFile   // by earlier statements of a script that is explained and not run
	wrongGuesses      wrongGuesses
	forEarlierServers bool // some servers are of an earlier version, which does not know all that plans can have
}

var _ analyze.Catalog = (*catalog)(nil)

// plannedPipe is a pipe or terminal that planning has read from.
type plannedPipe struct {
	table *analyze.Table
	key   string
}

// newCatalog returns the catalog for a script of a session.
func newCatalog(s *Session) *catalog {
	e := s.engine
	opener := places.NewSessionOpener(e.store, !e.cfg.NoPrograms)
	opener.NoLocalFiles = s.job != nil && e.cfg.Remote // the disk is that of a server
	cat := &catalog{
		opener: opener, sources: stream.NewSources(opener), session: s, budget: newPlanningBudget(s), jobs: e.cfg.Jobs,
		tables: map[string]*analyze.Table{}, userTables: map[bool][]pgcatalog.UserTable{},
		storedNames: map[string][]string{},
		streams:     map[string]*plannedPipe{},
	}
	files := cat.sources.Files
	files.SuspendPlanning, files.NewTail = cat.budget.suspend, e.cfg.tails
	if s.job != nil {
		files.Watch = s.job.Watch
	}
	return cat
}

// close frees what planning has opened and no statement has taken over.
func (cat *catalog) close() {
	cat.sources.Files.Close()
	_ = cat.opener.Close() // its files were only read
	cat.budget.close()
}

// Table implements analyze.Catalog.
func (cat *catalog) Table(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if err := cat.checkStdin(path); err != nil {
		return nil, err
	}
	o.TimeZone = cat.session.timeZone()
	asked := places.SourceKey(path, o)
	if s := cat.streams[path]; s != nil {
		if s.key != asked {
			return nil, places.ReadTwiceError(path)
		}
		return s.table, nil
	}
	if found := cat.tables[asked]; found != nil {
		return found, nil
	}
	if found := cat.plannedTable(path); found != nil {
		return found, nil
	}
	if cat.opener.Store.HasLogs(path) {
		found, err := cat.shippedLogsTable(ctx, o)
		if err == nil {
			cat.tables[asked] = found
		}
		return found, err
	}
	c, err := cat.opener.Source(ctx, path)
	if err != nil {
		return nil, err
	}
	o.Samples = cat.session.engine.samples
	found, err := cat.wrongGuesses.describe(ctx, c, path, o)
	if err != nil {
		return nil, cat.recordFault(err)
	}
	cat.notices = append(cat.notices, found.Notices...)
	if found = cat.withTypesAllServersKnow(found); found.ReadOnce {
		cat.streams[path] = &plannedPipe{table: found, key: asked}
	} else {
		cat.tables[asked] = found
	}
	return found, nil
}

// checkStdin refuses standard input as a source where it has the script.
func (cat *catalog) checkStdin(path string) error {
	if path == "/dev/stdin" && cat.session.stdinTaken {
		return &connect.Error{Msg: "standard input has this script, and so no rows", Hint: "give the script by -c or -f"}
	}
	return nil
}

// CheckTarget implements analyze.Catalog.
func (cat *catalog) CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	if err := cat.checkMayChange(); err != nil {
		return o, err
	}
	o.TimeZone = cat.session.timeZone()
	w, err := cat.opener.Target(context.Background(), path) // nothing is opened
	if err != nil {
		return o, err
	}
	if len(o.Key) > 0 {
		o = cat.withStyleOfTarget(path, o)
	}
	if mode, _ := o.WriteMode(); mode == connect.Append && cat.opener.Store.HidesLocalFile(context.Background(), path) {
		cat.notices = append(cat.notices, fmt.Sprintf( // INSERT emits the same text, so the two are deduplicated
			"'%s' is created in the file store and will hide the local file; to change that one, write './%[1]s'", path))
	}
	return w.CheckTarget(path, o, columns)
}

// CheckProgram implements analyze.Catalog. If a query runs on a cluster, only its
// servers know their programs.
func (cat *catalog) CheckProgram(path string) error {
	if err := cat.checkMayRunPrograms(); err != nil || cat.opener.Store.Remote {
		return err
	}
	return cat.opener.CheckProgram(path)
}

// forgetFiles drops what was learned of files, as the statements that have run since may have written them.
func (cat *catalog) forgetFiles() error {
	cat.tables, cat.userTables = map[string]*analyze.Table{}, map[bool][]pgcatalog.UserTable{}
	clear(cat.storedNames)
	return cat.opener.CloseKeptSources()
}

// reportNotices hands over the new notices, each once.
func (cat *catalog) reportNotices(h Handler) {
	for _, n := range cat.notices {
		if !slices.Contains(cat.reportedNotices, n) {
			cat.reportedNotices = append(cat.reportedNotices, n)
			h.Notice(secrets.Mask(n))
		}
	}
	cat.notices = nil
}
