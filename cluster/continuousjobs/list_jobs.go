package continuousjobs

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// answerTimeout limits how long to wait for another server to respond.
const answerTimeout = time.Second

// List implements api.StreamsServer.
func (s *Service) List(ctx context.Context, req *api.ListStreamsRequest) (*api.ListStreamsResponse, error) {
	if err := s.RequireRole(ctx, identity.Read); err != nil {
		return nil, err
	}
	if req.GetForwarded() {
		return &api.ListStreamsResponse{Jobs: s.Supervisor.localProgress()}, nil
	}
	cfg := s.Supervisor.cfg
	now, old := queryjobs.LatestState(ctx, cfg.Client, cfg.Log, cfg.Self.Node)
	resp := &api.ListStreamsResponse{NowMicros: report.CurrentLogTime(now), Note: old}
	if req.GetName() != "" || req.GetId() != 0 {
		job, ok := findJob(now, req)
		if !ok {
			return resp, nil
		}
		resp.Jobs = append(resp.Jobs, fullJobInfo(now, job))
	} else {
		for job := range now.ContinuousJobs() {
			m := jobInfo(now, job)
			m.Text, m.Reason = report.Shorten(m.GetText()), report.Shorten(m.GetReason())
			resp.Jobs = append(resp.Jobs, m)
		}
		s.Supervisor.addOverlaps(now, resp.GetJobs())
	}
	s.addProgress(ctx, now, resp)
	s.Supervisor.addResourceWarnings(ctx, resp.GetJobs())
	return resp, nil
}

// findJob looks up the job with the ID or name in req. If no job has that name, it tries to
// interpret the name as a numeric ID.
func findJob(s *state.State, req *api.ListStreamsRequest) (*state.ContinuousJob, bool) {
	if req.GetId() != 0 {
		return s.ContinuousJob(req.GetId())
	}
	if job, ok := s.ContinuousJobByName(req.GetName()); ok {
		return job, true
	}
	id, err := strconv.ParseUint(req.GetName(), 10, 64)
	if err != nil {
		return nil, false
	}
	return s.ContinuousJob(id)
}

// addProgress fetches the progress of each job from its driver and adds it to resp.
func (s *Service) addProgress(ctx context.Context, now *state.State, resp *api.ListStreamsResponse) {
	drivers := map[state.ID]bool{}
	for _, m := range resp.GetJobs() {
		if job, ok := now.ContinuousJob(m.GetId()); ok && job.Driver != (state.Holder{}) {
			drivers[job.Driver.Node] = true
		}
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	progress := map[uint64]*api.StreamInfo{}
	for id := range drivers {
		asking.Go(func() {
			list, err := s.fetchProgress(ctx, now, id)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				resp.Silent = append(resp.Silent, report.NodeName(now, id))
			}
			for _, m := range list {
				progress[m.GetId()] = m
			}
		})
	}
	asking.Wait()
	slices.Sort(resp.Silent)
	for _, m := range resp.GetJobs() {
		if m.GetDriver() == "" {
			continue
		}
		m.Progress, m.Warnings = progress[m.GetId()].GetProgress(), progress[m.GetId()].GetWarnings()
		if why := m.GetProgress().GetWait(); why != "" && m.GetStatus() == statusRunning {
			m.Status, m.Wait = statusWaiting, why
		}
	}
}

func (s *Service) fetchProgress(ctx context.Context, now *state.State, id state.ID) ([]*api.StreamInfo, error) {
	if id == s.Supervisor.cfg.Self.Node {
		return s.Supervisor.localProgress(), nil
	}
	n, ok := now.Node(id)
	if !ok {
		return nil, state.ErrNoNode
	}
	conn, err := s.Dial(n.Addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	resp, err := api.NewStreamsClient(conn).List(ctx, &api.ListStreamsRequest{Forwarded: true})
	return resp.GetJobs(), err
}

// Statuses of a continuous job, as shown to clients.
const (
	statusRunning  = "running"
	statusWaiting  = "waiting"
	statusFailing  = "failing"
	statusDraining = "draining"
	statusPaused   = "paused"
)

// jobInfo converts a job from the replicated state to its API form, without its parameters.
func jobInfo(s *state.State, job *state.ContinuousJob) *api.StreamInfo {
	m := &api.StreamInfo{
		Id: job.ID, Name: job.Spec.Name, Status: statusRunning, User: job.Spec.User, Text: job.Spec.Text,
		CreatedMicros: job.Created,
		Drains:        job.Wanted == state.Drain, Failures: int64(job.ConsecutiveFailures()), FailedMicros: job.Failed,
		Reason: report.DisplayReason(job.Reason),
	}
	if job.Last != (state.Holder{}) {
		m.FailedDriver = report.NodeName(s, job.Last.Node)
	}
	switch driven := job.Driver != (state.Holder{}); {
	case job.Wanted == state.Pause:
		m.Status = statusPaused
	case driven:
		m.Driver, m.SinceMicros = report.NodeName(s, job.Driver.Node), job.Since
		if job.Wanted == state.Drain {
			m.Status = statusDraining
		}
	case job.Retry > report.CurrentLogTime(s):
		m.Status, m.RetryMicros = statusFailing, job.Retry
	default:
		m.Status, m.Wait = statusWaiting, "not yet assigned to a server"
	}
	return m
}

// fullJobInfo is like jobInfo but includes the job's parameters, settings and privileges.
func fullJobInfo(s *state.State, job *state.ContinuousJob) *api.StreamInfo {
	m := jobInfo(s, job)
	m.Params, m.Settings, m.WithoutAdmin = job.Spec.Params, job.Spec.Settings, !job.Spec.Programs
	return m
}

// LoopStatus is the latest status of a job's loop on this server.
type LoopStatus struct {
	Job           *state.ContinuousJob // the job's definition when the loop started
	ReportedAt    time.Time            // zero if the loop has not reported yet
	Last          Status
	RowsPerSecond float64
}

// LoopStatuses returns the status of each loop on this server, sorted by job ID.
func (s *Supervisor) LoopStatuses() []LoopStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []LoopStatus
	for _, l := range s.loops {
		if l.revoked || l.ended {
			continue
		}
		l.mu.Lock()
		list = append(list, LoopStatus{
			Job: l.job, ReportedAt: l.reportedAt, Last: l.status, RowsPerSecond: l.rate.current(time.Now()),
		})
		l.mu.Unlock()
	}
	slices.SortFunc(list, func(a, b LoopStatus) int { return cmp.Compare(a.Job.ID, b.Job.ID) })
	return list
}

func (s *Supervisor) localProgress() []*api.StreamInfo {
	var list []*api.StreamInfo
	for _, t := range s.LoopStatuses() {
		if t.ReportedAt.IsZero() {
			continue
		}
		p := &api.StreamProgress{
			Epoch: t.Last.Epoch, LagBytes: t.Last.LagBytes, LagMicros: t.Last.LagTime.Microseconds(),
			StateBytes: t.Last.StateBytes, Read: t.Last.Read, Used: t.Last.Used,
			Filtered: t.Last.Filtered, Late: t.Last.Late, Skipped: t.Last.Skipped, Files: int64(t.Last.Files),
			Wait: report.Shorten(t.Last.WaitReason), ToldMicros: t.ReportedAt.UnixMicro(),
			Untimed: t.Last.Untimed, Ahead: t.Last.FutureRows, RecentRead: t.Last.RecentRead,
			RecentLate: t.Last.RecentLate, RowsPerSecond: t.RowsPerSecond,
		}
		for _, o := range t.Last.reportedOperators() {
			p.Operators = append(p.Operators, &api.OperatorState{What: o.What, Bytes: o.Bytes})
		}
		if t.Last.FutureRows > 0 {
			p.FurthestMicros = t.Last.LatestFuture.UnixMicro()
		}
		if !t.Last.Watermark.IsZero() {
			at := t.Last.Watermark.UnixMicro()
			p.WatermarkMicros = &at
		}
		list = append(list, &api.StreamInfo{Id: t.Job.ID, Progress: p, Warnings: encodeWarnings(t.Last.Warnings)})
	}
	return list
}
