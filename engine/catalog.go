package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// A catalog implements analyze.Catalog. It describes a script's sources and targets to the planner
// and collects notices about them. Its opener keeps the files open for the subsequent run.
type catalog struct {
	changesData bool // the script has a statement that changes files, tables, views or jobs
	opener      *places.SessionOpener
	tables      map[string]*analyze.Table // cache of sources that were already described
	storedNames map[string][]string       // cached store listings for table names, by glob
	// userTables caches the tables listed in pg_catalog. The key indicates whether their columns
	// are included.
	userTables map[bool][]pgcatalog.UserTable
	streams    map[string]*plannedPipe // sources that can be read only once, by path
	sources    *stream.Sources         // streaming (FOLLOW) sources
	read       stream.Tables           // the bounded tables that were described since the last call to forgetFiles
	epochTime  time.Time               // the value of now() while an epoch runs; otherwise zero
	faults     []error                 // store errors encountered during planning

	session           *Session // provides the settings and cluster for system tables
	budget            *planningBudget
	jobs              Jobs            // nil without a cluster
	shipped           []sdfs.FileInfo // the files of system.logs at the time when the current statement was planned
	notices           []string        // pending notices about the files seen during planning
	reportedNotices   []string        // notices already shown to the user
	planned           []plannedFile   // under EXPLAIN, the files that earlier statements would have written
	wrongGuesses      wrongGuesses
	forEarlierServers bool // set if some servers are too old to support all plan features
}

var _ analyze.Catalog = (*catalog)(nil)

// A plannedPipe is a pipe or terminal that was sampled during planning.
type plannedPipe struct {
	table *analyze.Table
	key   string
}

// newCatalog returns a catalog for one script run by session s.
func newCatalog(s *Session) *catalog {
	e := s.engine
	opener := places.NewSessionOpener(e.store, !e.cfg.NoPrograms)
	opener.NoLocalFiles = s.job != nil && e.cfg.Remote // jobs must not access the server's disk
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

// close releases everything that planning opened, except for the files that a statement has taken
// ownership of.
func (cat *catalog) close() {
	cat.sources.Files.Close()
	_ = cat.opener.Close() // the files were only read
	cat.budget.close()
}

// Table implements analyze.Catalog.
func (cat *catalog) Table(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if err := cat.checkSource(path); err != nil {
		return nil, err
	}
	o.TimeZone = cat.session.timeZone()
	asked := places.SourceKey(path, o)
	cat.noteTable(path, path)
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

// checkSource rejects paths that a job cannot use. It also rejects standard input as a source if
// the script itself is being read from standard input.
func (cat *catalog) checkSource(path string) error {
	if path == "/dev/stdin" && cat.session.stdinTaken {
		return &connect.Error{
			Msg:  "cannot read rows from standard input because the script is read from it",
			Hint: "pass the script with -c or -f",
		}
	}
	return cat.checkWorkingDir(path)
}

// CheckTarget implements analyze.Catalog.
func (cat *catalog) CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	if err := cmp.Or(cat.checkMayChange(), cat.checkWorkingDir(path)); err != nil {
		return o, err
	}
	if strings.HasSuffix(path, analyze.MaterializedViewExtension) && cat.isMaterializedView(path) {
		return o, &connect.Error{
			File: path, Msg: "is a materialized view, which only its own job can change", Hint: "write to another file",
		}
	}
	o.TimeZone = cat.session.timeZone()
	w, err := cat.opener.Target(context.Background(), path) // this does not open the target
	if err != nil {
		return o, err
	}
	if len(o.Key) > 0 {
		o = cat.withStyleOfTarget(path, o)
	}
	if mode, _ := o.WriteMode(); mode == connect.Append && cat.opener.Store.HidesLocalFile(context.Background(), path) {
		cat.notices = append(cat.notices, fmt.Sprintf( // INSERT emits an identical notice, so the duplicate is dropped
			"'%s' will be created in the file store and will shadow the local file; to modify the local file, "+
				"write './%[1]s'", path))
	}
	return w.CheckTarget(path, o, columns)
}

// CheckProgram implements analyze.Catalog. It does not look up the program for a cluster query,
// because only the servers know which programs they have.
func (cat *catalog) CheckProgram(path string) error {
	if err := cat.checkMayRunPrograms(); err != nil || cat.opener.Store.Remote {
		return err
	}
	return cmp.Or(cat.checkWorkingDir(path), cat.opener.CheckProgram(path))
}

// forgetFiles drops cached file information, because statements that ran in the meantime may have
// modified the files.
func (cat *catalog) forgetFiles() error {
	cat.tables, cat.userTables = map[string]*analyze.Table{}, map[bool][]pgcatalog.UserTable{}
	clear(cat.storedNames)
	cat.read = stream.Tables{}
	return cat.opener.CloseKeptSources()
}

// reportNotices sends the pending notices to the handler, skipping duplicates.
func (cat *catalog) reportNotices(h Handler) {
	for _, n := range cat.notices {
		if !slices.Contains(cat.reportedNotices, n) {
			cat.reportedNotices = append(cat.reportedNotices, n)
			h.Notice(secrets.Mask(n))
		}
	}
	cat.notices = nil
}
