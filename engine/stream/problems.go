package stream

import (
	"fmt"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
)

// statusInterval is how often a query that is not running any epochs checks its connectors for
// problems.
const statusInterval = time.Second

// noticeInterval limits how often a session is notified again of a persistent problem.
const noticeInterval = time.Minute

// problems are the conditions that need attention but do not stop a query.
type problems struct {
	warnings   []connector.Warning
	waitReason string
}

func (st *continuousQuery) findProblems() (p problems) {
	p.warnings, p.waitReason = st.outboxProblem()
	for _, path := range st.stream.Paths {
		if w, ok := st.sources.follows[path].follower.(connector.Warner); ok {
			p.warnings = append(p.warnings, w.Warnings()...)
		}
	}
	r := st.recent
	if st.env.Job != nil && float64(100*r.Skipped) > st.env.MaxRejectedPercent*float64(r.Read) {
		p.warnings = append(p.warnings, connector.Warning{
			Text: fmt.Sprintf("%d of the last %d rows were invalid, which exceeds max_rejected_percent (%g)",
				r.Skipped, r.Read, st.env.MaxRejectedPercent),
			Hint: "check the source's format and column types; use REJECTS INTO to save each invalid row with the " +
				"reason it was rejected",
		})
	}
	return p
}

// reportProblems updates the status of a job, or notifies the session, if the problems have
// changed.
func (st *continuousQuery) reportProblems() {
	now, before := st.findProblems(), st.problems
	if now.waitReason == before.waitReason && slices.Equal(now.warnings, before.warnings) {
		return
	}
	if st.problems = now; st.cfg.report != nil {
		st.cfg.report(st)
		return
	}
	if len(now.warnings) > len(before.warnings) || time.Since(st.lastProblemNotice) >= noticeInterval {
		for _, w := range now.warnings {
			st.lastProblemNotice = time.Now()
			st.h.Notice(w.Text + "; " + w.Hint)
		}
	}
}

// untilProblemCheck returns the time until reportProblems should be called again. The ok result is
// false if the query's problems can change only in an epoch.
func (st *continuousQuery) untilProblemCheck(time.Time) (d time.Duration, ok bool) {
	return statusInterval, st.deliverer != nil ||
		slices.ContainsFunc(st.stream.Paths, func(path string) bool { return !registry.Lookup(path).Files })
}
