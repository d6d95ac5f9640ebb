package engine

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// maxReplans is how often a statement is planned whose files are replaced, time and again, before it has read them, and maxConflicts how
// often if others replace what it writes: each time one of them gets on.
const maxReplans, maxConflicts = 5, 30

// runWithReplanning runs one statement. Where a file that it reads was replaced after it was planned, which may be long before if it waits for slots or for
// the statements before it, it is planned again, unless rows of it are out. Nothing that it was to write is there then: files appear when all is done.
func (s *Session) runWithReplanning(ctx context.Context, cat *catalog, meaning analyze.Statement, replan func() (analyze.Statement, error), h Handler) error {
	s.out = statementResult{holds: readsSampledText(meaning) && len(cat.streams) == 0, late: cat.opener.Seen != nil, timeZone: s.timeZone()}
	cat.wrongGuesses.now = nil // a later statement was planned before the one that found them
	for plans := 1; ; plans++ {
		for tries := 1; tries < maxConflicts && !cat.opener.IsConsistent() && len(cat.streams) == 0; tries++ {
			again, err := replan()
			if err != nil {
				return err
			}
			meaning = again
		}
		seen, began := cat.opener.Seen, time.Now()
		err := s.runStatement(ctx, cat, meaning, h)
		most := maxReplans
		if errors.Is(err, sdfs.ErrConflict) || errors.Is(err, local.ErrOvertaken) || errors.Is(err, dag.ErrChanged) && addsToFile(meaning) {
			most = maxConflicts
		}
		if cat.planForEarlierServers(err) && !s.out.started {
			s.out.dropHeldRows()
			again, fault := replan()
			if fault != nil {
				return fault
			}
			meaning = again
			continue
		}
		if canReplanAfter(meaning, err) && plans < most && !s.out.started && ctx.Err() == nil && cat.recordWrongGuess(err) {
			s.out.dropHeldRows()
			if most == maxConflicts {
				backOff(ctx, plans, time.Since(began))
			}
			again, fault := replan()
			if fault == nil && cat.invalidateGuesses(err, seen) {
				again, fault = replan()
			}
			if fault == nil {
				meaning = again
				cat.reportNotices(h)
				continue
			}
			if !errors.Is(err, connect.ErrGuess) || errors.Is(err, connect.ErrOdd) { // else the error of the row that did not fit tells more than one about the wider type
				err = fault
			}
		}
		if err != nil {
			err = errors.Join(err, s.out.Abort())
		}
		return err
	}
}

// backOff waits for a random time after repeated conflicts. Without it, the writer that has just
// committed starts its next statement first, and the others can lose every attempt.
func backOff(ctx context.Context, conflicts int, attempt time.Duration) {
	const maxWait = 5 * time.Second
	select {
	case <-ctx.Done():
	case <-time.After(rand.N(1 + min(attempt*time.Duration(min(conflicts-1, 8)), maxWait))):
	}
}

// addsToFile reports a query that writes a file anew with the rows that it had. If several do so at once, each finds it replaced while it begins.
func addsToFile(meaning analyze.Statement) bool {
	q, ok := meaning.(*analyze.Query)
	return ok && slices.ContainsFunc(analyze.Targets(q.Plan), func(t logical.Target) bool { return t.KeepsRows || len(t.Options.Key) > 0 })
}

// planUntilFilesStable plans again where a file was replaced between two looks of planning at it.
func (cat *catalog) planUntilFilesStable(plan func() error) error {
	for tries := 1; ; tries++ {
		err := plan()
		if tries == maxConflicts || !errors.Is(err, dag.ErrChanged) {
			return err
		}
		cat.faults = nil
		if fault := cat.forgetFiles(); fault != nil {
			return fault
		}
	}
}

// canReplanAfter tells whether a statement failed since others changed files meanwhile, and may be run again: a file that it reads or one that
// it writes. Not where programs have done what they do, nor after a conflict where rows have gone into a pipe.
func canReplanAfter(meaning analyze.Statement, err error) bool {
	conflict := errors.Is(err, sdfs.ErrConflict) || errors.Is(err, local.ErrOvertaken)
	if !conflict && !errors.Is(err, dag.ErrChanged) && !errors.Is(err, connect.ErrGuess) {
		return false
	}
	q, ok := meaning.(*analyze.Query)
	if !ok {
		return true
	}
	piped := slices.ContainsFunc(analyze.Targets(q.Plan), func(t logical.Target) bool { return places.IsWrittenDirectly(t.Path) })
	return !runsPrograms(q.Plan) && (!conflict || !piped)
}

func runsPrograms(plan *logical.Sink) (runs bool) {
	find := func(n logical.Node) {
		if _, ok := n.(*logical.Exec); ok {
			runs = true
		}
	}
	logical.Walk(plan.Input, find)
	for _, sh := range plan.Shared {
		logical.Walk(sh.Input, find)
	}
	return runs
}
