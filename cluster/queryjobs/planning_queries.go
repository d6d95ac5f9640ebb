package queryjobs

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// StatusPlanning is the status of a query that a server is still parsing or planning.
const StatusPlanning = "planning"

// minListedPlanning is how long planning must take before a query is listed. Without this delay,
// SHOW JOBS would list itself, because it reads the list of jobs while it is being planned.
const minListedPlanning = 200 * time.Millisecond

// planningQueries tracks the queries that this server is planning for its HTTP, PostgreSQL and
// Flight SQL clients. They are not jobs yet, but they can be listed and cancelled like jobs.
type planningQueries struct {
	mu   sync.Mutex
	byID map[uint64]*planningQuery
}

type planningQuery struct {
	user, text string
	began      time.Time
	cancel     context.CancelCauseFunc
}

// BeginPlanning registers a query that is being planned. The query is listed until the caller calls
// the returned function. The returned context is canceled if the query is canceled or if planning
// exceeds the server's time limit.
func (g *Gateway) BeginPlanning(ctx context.Context, user, text string) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stopTimer := func() bool { return true }
	if limit := g.cfg.QueryTimeout; limit > 0 {
		stopTimer = time.AfterFunc(limit, func() { cancel(timeLimitError(limit)) }).Stop
	}
	id, p := g.unlogged.newID(), &g.planning
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byID == nil {
		p.byID = map[uint64]*planningQuery{}
	}
	p.byID[id] = &planningQuery{user: user, text: state.Truncate(text), began: time.Now(), cancel: cancel}
	return ctx, func() {
		stopTimer()
		cancel(nil)
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.byID, id)
	}
}

// planningJobs returns the query with the given ID if it is being planned. If the ID is 0, it
// returns all queries being planned, with their text truncated.
func (g *Gateway) planningJobs(only uint64) (list []*api.JobInfo) {
	self := g.cfg.Self.Node
	g.planning.mu.Lock()
	defer g.planning.mu.Unlock()
	for id, q := range g.planning.byID {
		if id != only && (only != 0 || time.Since(q.began) < minListedPlanning) {
			continue
		}
		info := &api.JobInfo{
			Id: id, Status: StatusPlanning, User: q.user, Text: q.text,
			SubmittedMicros: q.began.UnixMicro(), BeganMicros: q.began.UnixMicro(),
			Gateway: self[:], GatewayName: report.NodeName(g.cfg.Log.State(), self),
		}
		if only == 0 {
			info.Text = report.Shorten(q.text)
		}
		list = append(list, info)
	}
	return list
}

// cancelPlanning cancels the planning of a query. It returns nil if no query with that ID is being
// planned.
func (g *Gateway) cancelPlanning(id uint64, reason string) *api.JobInfo {
	list := g.planningJobs(id)
	g.planning.mu.Lock()
	defer g.planning.mu.Unlock()
	q := g.planning.byID[id]
	if q == nil || len(list) == 0 {
		return nil
	}
	q.cancel(fmt.Errorf("the job was cancelled: %s", reason))
	list[0].Status, list[0].Reason = state.Cancelled.String(), reason
	return list[0]
}
