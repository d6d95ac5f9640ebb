package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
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
	csvStyles   map[string][]connect.CSVStyle  // of the files of tables, by the same keys
	storedNames map[string][]string            // the results of listings for table names, by glob
	userTables  map[bool][]pgcatalog.UserTable // the tables that pg_catalog lists, without and with columns
	streams     map[string]*plannedPipe        // by path: sources that can be read only once
	follows     map[string]*followedPath       // by path: sources that the current statement follows
	pipes       map[string]*tails.PipeTail     // by path: pipes that a statement follows
	resumed     *frontier                      // of the job that the statement at hand is; nil: it begins
	changed     bool                           // that job had another text
	canWait     bool                           // the script may wait for sources that it follows
	awaited     []awaitedSource                // those of them without rows, which planning has met
	begun       []string                       // those that got their first rows while the script waited
	faults      []error                        // of the store, that planning has met

	session           *Session // whose settings and cluster tables of the system list; nil: there are none
	budget            *planningBudget
	jobs              Jobs            // nil: there is no cluster
	shipped           []sdfs.FileInfo // the files of system.logs, when the statement at hand was planned
	notices           []string        // notices to the user about the files that planning has looked at
	reportedNotices   []string        // those that the user knows
	planned           []plannedFile   // by earlier statements of a script that is explained and not run
	wrongGuesses      wrongGuesses
	forEarlierServers bool // some servers are of an earlier version, which does not know all that plans can have
}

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
	return &catalog{
		opener: opener, session: s, budget: newPlanningBudget(s), jobs: e.cfg.Jobs,
		tables: map[string]*analyze.Table{}, userTables: map[bool][]pgcatalog.UserTable{},
		csvStyles: map[string][]connect.CSVStyle{}, storedNames: map[string][]string{},
		streams: map[string]*plannedPipe{}, pipes: map[string]*tails.PipeTail{},
	}
}

// close frees what planning has opened and no statement has taken over.
func (cat *catalog) close() {
	for _, p := range cat.pipes {
		_ = p.Close() // it was only read
	}
	_ = cat.opener.Close() // files that were only read, too
	cat.budget.close()
}

// Table implements analyze.Catalog.
func (cat *catalog) Table(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if err := cat.checkStdin(path); err != nil {
		return nil, err
	}
	o.TimeZone = cat.timeZone()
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
	p, err := cat.opener.SourcePlace(ctx, path)
	if err != nil {
		return nil, err
	}
	if cat.session != nil {
		o.Samples = cat.session.engine.samples
	}
	o, src, err := cat.wrongGuesses.open(ctx, p, path, o)
	o.Samples = nil
	if errors.Is(err, connect.ErrEmpty) && strings.HasPrefix(o.Format, "json") {
		cat.notices = append(cat.notices, path+" is empty")
		cat.tables[asked] = &analyze.Table{Options: o, Schema: o.Columns, HasNoRows: true}
		return cat.tables[asked], nil
	}
	if err != nil {
		return nil, cat.recordFault(err)
	}
	whole := o.SampleAllRows
	o = withDetectedReading(o, src)
	if many, ok := src.(interface{ Metadata() []*multi.FileMetadata }); ok {
		cat.opener.Seen.RecordMetadata(path, many.Metadata())
	}
	found := cat.withTypesAllServersKnow(&analyze.Table{Options: o, Schema: src.Schema(), Size: src.Size()})
	found.Figures, _ = src.(connect.Statistics)
	if text, ok := src.(interface {
		ParsingAdvice(column, text string) (string, types.Type)
	}); ok {
		found.Reads = text.ParsingAdvice
	}
	if other := found.OtherDelimiter(); other != "" {
		cat.notices = append(cat.notices, fmt.Sprintf("%s has one column, %q: if %s separates its fields, write (delimiter = '%[3]s') behind its name", path, found.Schema[0].Name, other))
	}
	cat.collectNotices(p, path, src)
	cat.warnOfIgnoredOptions(path, o)
	if styled, ok := src.(connect.StyledSource); ok {
		cat.csvStyles[asked] = styled.CSVStyles()
	}
	if !whole {
		found.HasUnsampledKey = cat.unsampledKeyFinder(ctx, path, o.Format, src)
	}
	if places.IsPipeOrTerminal(p, path) {
		cat.streams[path] = &plannedPipe{table: found, key: asked}
		cat.opener.KeepPipe(path, src)
		return found, nil
	}
	cat.tables[asked] = found
	if whole {
		return found, src.Close()
	}
	return found, cat.opener.KeepSource(path, o, src)
}

// checkStdin refuses standard input as a source where it has the script.
func (cat *catalog) checkStdin(path string) error {
	if path == "/dev/stdin" && cat.session != nil && cat.session.stdinTaken {
		return &connect.Error{Msg: "standard input has this script, and so no rows", Hint: "give the script by -c or -f"}
	}
	return nil
}

// collectNotices gathers a source's notices to the user.
func (cat *catalog) collectNotices(p places.Place, path string, src connect.Source) {
	if n := places.Notice(p, path, src); n != "" {
		cat.notices = append(cat.notices, path+": "+n)
	}
	if tells, ok := src.(interface{ UserNotices() []string }); ok {
		for _, n := range tells.UserNotices() {
			cat.notices = append(cat.notices, path+": "+n)
		}
	}
}

// withDetectedReading completes the options of a source with the findings about its text from opening it, for the code that opens it to read it.
func withDetectedReading(o connect.Options, src connect.Source) connect.Options {
	o.SampleAllRows, o.FormatFromName = false, false
	if text, ok := src.(interface {
		CompleteReading(connect.Reading) connect.Reading
	}); ok {
		var r connect.Reading
		if o.Reading != nil {
			r = *o.Reading
		}
		if r = text.CompleteReading(r); r.Careful || r.Values || len(r.Dates)+len(r.Folders) > 0 {
			o.Reading = &r
		}
	}
	return o
}

// CheckTarget implements analyze.Catalog.
func (cat *catalog) CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	if err := cat.checkMayChange(); err != nil {
		return o, err
	}
	o.TimeZone = cat.timeZone()
	p, err := cat.opener.Place(context.Background(), path) // nothing is opened
	if err != nil {
		return o, err
	}
	if len(o.Key) > 0 {
		o = cat.withStyleOfTarget(path, o)
	}
	cat.warnIfAppendHidesLocalFile(p, path, o)
	return places.CheckTarget(p, path, o, columns)
}

// timeZone is the one of the session, or "" for UTC.
func (cat *catalog) timeZone() string {
	if cat.session == nil {
		return ""
	}
	return cat.session.timeZone()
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
	clear(cat.csvStyles)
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
