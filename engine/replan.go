package engine

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// The limits on plans of one statement. Writers that conflict get many, because one of them makes
// progress each time.
const maxReplans, maxConflicts = 5, 30

// errReplan is returned by an attempt whose plan is out of date.
var errReplan = errors.New("the statement must be planned again")

// replan is the only loop that plans a statement or script more than once. It repeats attempt, with
// all knowledge of files dropped, while that returns errReplan. Each reason for a new plan must be
// counted, or change the catalog so that it cannot recur.
func (cat *catalog) replan(attempt func() error) error {
	for {
		if err := attempt(); !errors.Is(err, errReplan) {
			return err
		}
		if err := cat.forgetFiles(); err != nil {
			return err
		}
	}
}

// bindStable is replan for an attempt that binds. It adds the reasons that all binding has: a query
// run by planning has disproved a guess, or a file was replaced between two looks at it.
func (cat *catalog) bindStable(ctx context.Context, bind func() error) error {
	changes := 0
	return cat.replan(func() error {
		err := bind()
		switch {
		case cat.takeReplanRequest():
			return cmp.Or(context.Cause(ctx), cat.budget.exhausted, errReplan)
		case errors.Is(err, connector.ErrChanged):
			if changes++; changes < maxConflicts {
				cat.faults = nil
				return errReplan
			}
		}
		return err
	})
}

// runWithReplanning runs one statement, and plans it again if its plan proves out of date before any
// rows are out. That is safe because a statement's files appear only when it succeeds.
func (s *Session) runWithReplanning(ctx context.Context, cat *catalog, meaning analyze.Statement, bind func() (analyze.Statement, error), h Handler) error {
	s.out = statementResult{holds: readsSampledText(meaning) && len(cat.streams) == 0, late: cat.opener.Seen != nil, timeZone: s.timeZone()}
	cat.wrongGuesses.now = nil // a later statement was planned before the one that found them
	var (
		runs, inconsistent int
		failure            error            // of the previous run, until a new plan replaces its plan
		seen               *places.Versions // the files of that run
	)
	err := cat.replan(func() (err error) {
		if meaning == nil {
			switch meaning, err = bind(); {
			case err != nil && errors.Is(failure, connect.ErrGuess) && !errors.Is(failure, connect.ErrOdd):
				return failure // the row that did not fit explains more than an error about the wider type
			case err != nil:
				return err
			case cat.invalidateGuesses(failure, seen):
				meaning = nil
				return errReplan
			case failure != nil:
				failure = nil
				cat.reportNotices(h)
			}
		}
		if inconsistent++; inconsistent < maxConflicts && !cat.opener.IsConsistent() && len(cat.streams) == 0 {
			meaning = nil
			return errReplan
		}
		runs, inconsistent, seen = runs+1, 0, cat.opener.Seen
		began := time.Now()
		err = s.runStatement(ctx, cat, meaning, h)
		limit := maxReplans
		if isWriteConflict(err) || errors.Is(err, connector.ErrChanged) && addsToFile(meaning) {
			limit = maxConflicts
		}
		switch {
		case cat.planForEarlierServers(err) && !s.out.started:
		case canReplanAfter(meaning, err) && runs < limit && !s.out.started && ctx.Err() == nil && cat.recordWrongGuess(err):
			if failure = err; limit == maxConflicts {
				backOff(ctx, runs, time.Since(began))
			}
		default:
			return err
		}
		s.out.dropHeldRows()
		meaning = nil
		return errReplan
	})
	if err != nil {
		err = errors.Join(err, s.out.Abort())
	}
	return err
}

func isWriteConflict(err error) bool {
	return errors.Is(err, sdfs.ErrConflict) || errors.Is(err, local.ErrOvertaken)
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

// addsToFile reports whether a query rewrites a file with its existing rows. If several do so at
// once, each finds that the file was replaced after it started.
func addsToFile(meaning analyze.Statement) bool {
	q, ok := meaning.(*analyze.Query)
	return ok && slices.ContainsFunc(analyze.Targets(q.Plan), func(t logical.Target) bool { return t.KeepsRows || len(t.Options.Key) > 0 })
}

// canReplanAfter reports whether a statement failed because others changed files meanwhile, and may be run again: a file that it reads or one that
// it writes. Not where programs have done what they do, nor after a conflict where rows have gone into a pipe.
func canReplanAfter(meaning analyze.Statement, err error) bool {
	conflict := isWriteConflict(err)
	if !conflict && !errors.Is(err, connector.ErrChanged) && !errors.Is(err, connect.ErrGuess) {
		return false
	}
	q, ok := meaning.(*analyze.Query)
	if !ok {
		return true
	}
	piped := slices.ContainsFunc(analyze.Targets(q.Plan), func(t logical.Target) bool { return places.IsWrittenDirectly(t.Path) })
	return !runsPrograms(q.Plan) && (!conflict || !piped)
}

func runsPrograms(plan *logical.Sink) bool {
	return hasNode(plan, func(*logical.Exec) bool { return true })
}

// hasNode reports whether a plan or one of its shared tables has a matching node of a type.
func hasNode[T logical.Node](plan *logical.Sink, matches func(T) bool) (found bool) {
	visit := func(n logical.Node) {
		t, ok := n.(T)
		found = found || ok && matches(t)
	}
	logical.Walk(plan.Input, visit)
	for _, shared := range plan.Shared {
		logical.Walk(shared.Input, visit)
	}
	return found
}
