package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// runEpoch runs an epoch.
func (st *continuousQuery) runEpoch(ctx context.Context, now time.Time) error {
	next := st.epoch
	next.Time, next.Watermark = now, st.watermark(now)
	meaning, err := st.bind(next)
	if err != nil {
		return &epochPlanError{err}
	}
	q, ok := meaning.(*analyze.Query)
	if !ok || q.Stream == nil {
		return errkind.Internal.New("internal: a query that follows its sources has become another")
	}
	var at frontier
	if st.cfg.isStored {
		st.markRangesRead() // as the frontier has it; if the epoch fails the query ends
		path := st.cfg.folder + frontierName
		if st.outbox != nil {
			q.Plan.Target = st.outbox.fileOfEpoch(st.cfg.folder, st.total.Epochs+1, now)
		}
		at = st.currentFrontier(next.Watermark)
		beside, err := at.writePlan(path, st.stored.infos[path].Version)
		if err != nil {
			return err
		}
		q.Plan.Beside = append(q.Plan.Beside, beside)
	}
	done, err := st.runEpochQuery(ctx, q)
	if err != nil {
		st.state.abort()
		return err
	}
	if err := st.state.commit(ctx); err != nil {
		return err
	}
	if !st.cfg.isStored {
		st.markRangesRead()
	}
	next.First, next.Rows, next.Given = false, false, next.Given+countResultRows(done, q.Plan.Target)
	st.epoch = next
	st.addCounts(done)
	if st.session.job != nil && done.skipped+done.nulled > 0 { // only its end has told
		at.Total.Read += done.skipped
		at.Total.Skipped += done.skipped
		at.Total.Nulled += done.nulled
		if err := st.stored.replaceFrontier(ctx, at); err != nil {
			return err
		}
	}
	st.last = at
	if err := st.readClockNotes(ctx); err != nil {
		return err
	}
	st.warnOfReplacedFiles()
	if st.cfg.report != nil {
		st.cfg.report(st)
	}
	return nil
}

// markRangesRead notes that an epoch has read its stretches.
func (st *continuousQuery) markRangesRead() {
	for _, path := range st.info.Paths {
		if fl := st.catalog.follows[path]; len(fl.ranges) > 0 {
			fl.tail.MarkRead()
		}
	}
}

// warnOfReplacedFiles tells of local files that are written anew as a whole.
func (st *continuousQuery) warnOfReplacedFiles() {
	for _, path := range st.info.Paths {
		for _, p := range st.catalog.follows[path].ranges {
			if p.From > 0 || p.Open == nil {
				continue
			}
			if text := st.files.recordRead(p.Name); text != "" {
				st.h.Notice(text)
			}
		}
	}
}

// runEpochQuery plans and runs the query of an epoch.
func (st *continuousQuery) runEpochQuery(ctx context.Context, q *analyze.Query) (done queryOutcome, err error) {
	plan, g, err := st.session.planQuery(ctx, st.catalog, q.Plan, nil)
	if err != nil {
		return done, err
	}
	var out connect.Sink
	if plan.Target == nil {
		if out, err = st.out.newEpochSink(g.Schema, st.session.engine.cfg.Alloc, st.bytesToRead()); err != nil {
			return done, err
		}
	}
	if done, err = st.session.runGraph(ctx, st.catalog, g, out, noProgressHandler{st.h}, false); err == nil && out != nil {
		err = st.out.flush()
	}
	return done, err
}

// bytesToRead returns how much the current epoch reads.
func (st *continuousQuery) bytesToRead() (sum int64) {
	for _, path := range st.info.Paths {
		for _, p := range st.catalog.follows[path].ranges {
			sum += p.To - p.From
		}
	}
	return sum
}

// noProgressHandler is a handler that shows no progress.
type noProgressHandler struct{ Handler }

// countResultRows counts the rows that an epoch gave, or wrote into the file of INTO: not into others beside it.
func countResultRows(done queryOutcome, target *logical.Target) int64 {
	rows := done.RowsOut
	for _, w := range done.written {
		if target == nil || w.Path != target.Path && !(strings.HasSuffix(target.Path, "/") && strings.HasPrefix(w.Path, target.Path)) {
			rows -= w.Rows
		}
	}
	return rows
}

func (st *continuousQuery) addCounts(done queryOutcome) {
	t := &st.total
	t.Epochs++
	if !st.epoch.Counts {
		t.Read += done.RowsRead
	}
	t.Read += done.skipped
	t.Skipped += done.skipped
	t.Nulled += done.nulled
}

// reportCounts says in the end what became of the rows.
func (st *continuousQuery) reportCounts() {
	t := st.total
	text := "read " + human.Count(t.Read, "row")
	if t.Late > 0 {
		text += fmt.Sprintf(", %s late", human.Thousands(t.Late))
	}
	if t.Untimed > 0 {
		text += fmt.Sprintf(", %s without a time", human.Thousands(t.Untimed))
	}
	if t.Skipped > 0 {
		text += fmt.Sprintf(", %s skipped (on_error = 'skip')", human.Thousands(t.Skipped))
	}
	if t.Nulled > 0 {
		text += fmt.Sprintf(", %s with values replaced by NULL (on_error = 'null')", human.Thousands(t.Nulled))
	}
	if st.cfg.report == nil {
		st.h.Notice(text)
	}
}

// isFileChange tells whether an epoch failed since a file was changed while it was read. The next one finds it as it is.
func isFileChange(err error) bool {
	for _, kind := range []error{dag.ErrChanged, sdfs.ErrConflict, follow.ErrTruncated, io.ErrUnexpectedEOF} {
		if errors.Is(err, kind) {
			return true
		}
	}
	return false
}

// maxRetryTime is how long a joined table may be unreadable: some programs write a file in place.
const maxRetryTime = 3 * time.Second

// recordFailure notes since when epochs fail, and reports whether this one may be tried again: files changed under it and no rows were shown yet, or a table
// could not be read for a moment.
func (st *continuousQuery) recordFailure(err error, now time.Time) bool {
	if err == nil {
		st.trouble = time.Time{}
		return false
	}
	if !errors.As(err, new(*epochPlanError)) && (st.cfg.isStored || st.out.open || !isFileChange(err)) {
		return false
	}
	if st.trouble.IsZero() {
		st.trouble = now
	}
	return !st.epoch.First && now.Sub(st.trouble) < maxRetryTime
}

// epochPlanError is an error of planning an epoch.
type epochPlanError struct{ error }

func (u *epochPlanError) Unwrap() error { return u.error }
