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

// These constants limit how often one statement is planned. The limit for write conflicts is high
// because one of the conflicting writers makes progress in each round.
const maxReplans, maxConflicts = 5, 30

// errReplan is returned by an attempt whose plan is out of date.
var errReplan = errors.New("the statement must be planned again")

// replan is the only loop that plans a statement or script more than once. Whenever the attempt
// callback returns errReplan, replan drops all cached file information and tries again. Each reason
// for replanning must either count against a retry limit or change the catalog in a way that
// prevents the same reason from recurring.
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

// bindStable calls the given callback within the replan loop. It also retries in two cases that can
// occur whenever a statement is bound: a query that ran during planning showed that an inferred
// type is wrong, or a file was replaced between two reads.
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

// runWithReplanning runs one statement and replans it if the plan turns out to be stale before any
// rows are returned. This is safe because a statement's files become visible only when it succeeds.
func (s *Session) runWithReplanning(
	ctx context.Context, cat *catalog, meaning analyze.Statement, bind func() (analyze.Statement, error), h Handler,
) error {
	s.out = statementResult{
		holds: readsSampledText(meaning) && len(cat.streams) == 0, late: cat.opener.Seen != nil, timeZone: s.timeZone(),
	}
	cat.wrongGuesses.now = nil // later statements were planned before these types were corrected
	var (
		runs, inconsistent int
		failure            error            // the error from the previous run; kept until a new plan is bound
		seen               *places.Versions // file versions used by the previous run
	)
	err := cat.replan(func() (err error) {
		if meaning == nil {
			switch meaning, err = bind(); {
			case err != nil && errors.Is(failure, connect.ErrGuess) && !errors.Is(failure, connect.ErrOdd):
				return failure // an error about the mismatched row is more helpful than an error about the widened type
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
		case canReplanAfter(meaning, err) && runs < limit && !s.out.started && ctx.Err() == nil &&
			cat.recordWrongGuess(err):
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

// backOff waits for a random time after repeated conflicts. Without the wait, the writer that has
// just committed would always start its next statement first, and the other writers could lose
// every attempt.
func backOff(ctx context.Context, conflicts int, attempt time.Duration) {
	const maxWait = 5 * time.Second
	select {
	case <-ctx.Done():
	case <-time.After(rand.N(1 + min(attempt*time.Duration(min(conflicts-1, 8)), maxWait))):
	}
}

// addsToFile reports whether a query rewrites a file while keeping its existing rows. If several
// such queries run concurrently, they may find that the file was replaced after they started.
func addsToFile(meaning analyze.Statement) bool {
	q, ok := meaning.(*analyze.Query)
	return ok && slices.ContainsFunc(analyze.Targets(q.Plan), func(t logical.Target) bool {
		return t.KeepsRows || len(t.Options.Key) > 0
	})
}

// canReplanAfter reports whether a failed statement can be retried. A retry is possible if one of
// the statement's files changed concurrently, or if an inferred type was wrong. Statements that run
// programs are never retried, because programs may have side effects. A write conflict is not
// retried if rows were written to a pipe.
func canReplanAfter(meaning analyze.Statement, err error) bool {
	conflict := isWriteConflict(err)
	if !conflict && !errors.Is(err, connector.ErrChanged) && !errors.Is(err, connect.ErrGuess) {
		return false
	}
	q, ok := meaning.(*analyze.Query)
	if !ok {
		return true
	}
	piped := slices.ContainsFunc(analyze.Targets(q.Plan), func(t logical.Target) bool {
		return places.IsWrittenDirectly(t.Path)
	})
	return !runsPrograms(q.Plan) && (!conflict || !piped)
}

func runsPrograms(plan *logical.Sink) bool {
	return hasNode(plan, func(*logical.Exec) bool { return true })
}

// hasNode reports whether a plan or one of its shared tables contains a matching node of type T.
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
