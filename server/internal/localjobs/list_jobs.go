package localjobs

import (
	"context"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/listing"
)

// snapshot returns a copy of each job.
func (m *Manager) snapshot(ctx context.Context) ([]job, error) {
	if err := m.load(ctx); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	jobs := make([]job, len(m.jobs))
	for i, j := range m.jobs {
		jobs[i] = job{key: j.key, def: j.def, status: j.status, reason: j.reason, retryAt: j.retryAt}
	}
	return jobs, nil
}

// Folder implements engine.Jobs.
func (m *Manager) Folder(ctx context.Context, name string) (string, error) {
	if err := m.load(ctx); err != nil {
		return "", err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if j := m.find(name); j != nil {
		return stateDir(j.key), nil
	}
	return "", nil
}

// Status returns the status of the named job and its most recent error, or "" if it has not failed
// since the server started.
func (m *Manager) Status(ctx context.Context, name string) (status, lastError string, err error) {
	if err := m.load(ctx); err != nil {
		return "", "", err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if j := m.find(name); j != nil {
		return j.info().GetStatus(), j.reason, nil
	}
	return "", "", noJobError(name)
}

// Tables returns the files that are rewritten in every epoch, each mapped to the name of the job
// that writes it.
func (m *Manager) Tables(ctx context.Context) (map[string]string, error) {
	jobs, err := m.snapshot(ctx)
	tables := map[string]string{}
	for _, j := range jobs {
		for _, path := range filesOf(j.def.Spec.Text, j.def.Spec.Params).Replaces {
			tables[path] = j.def.Spec.Name
		}
	}
	return tables, err
}

// Listing returns the result of SHOW JOBS.
func (m *Manager) Listing(ctx context.Context) (listing.Table, error) {
	jobs, err := m.snapshot(ctx)
	if err != nil {
		return listing.Table{}, err
	}
	resp := &api.ListStreamsResponse{NowMicros: time.Now().UnixMicro()}
	for _, j := range jobs {
		info := j.info()
		var warnings []connector.Warning
		if j.status != nil {
			warnings = j.status.Warnings()
		} else {
			warnings = m.engine.CheckJobResources(ctx, stateDir(j.key))
		}
		for _, w := range warnings {
			info.Warnings = append(info.Warnings, &api.StreamWarning{Text: w.Text, Hint: w.Hint})
		}
		resp.Jobs = append(resp.Jobs, info)
	}
	return admin.ContinuousJobsListing(resp), nil
}

func (j *job) info() *api.StreamInfo {
	spec := j.def.Spec
	info := &api.StreamInfo{
		Id: j.def.ID, Name: spec.Name, Status: "running", User: spec.User, Text: report.Shorten(spec.Text),
		CreatedMicros: j.def.Created.UnixMicro(),
		// not shortened, because a local server has no "job show" command
		Reason: strings.Join(strings.Fields(j.reason), " "),
	}
	switch {
	case j.def.Wanted == state.Pause:
		info.Status = "paused"
	case !j.retryAt.IsZero():
		info.Status, info.RetryMicros = "failing", j.retryAt.UnixMicro()
	case j.def.Wanted == state.Drain:
		info.Status = "draining"
	}
	if s := j.status; s != nil {
		info.Progress = &api.StreamProgress{Epoch: uint64(s.Epochs), LagMicros: s.LagTime.Microseconds(), Used: s.Used}
		if info.Progress.Wait = s.WaitReason; s.WaitReason != "" && info.GetStatus() == "running" {
			info.Status = "waiting"
		}
	}
	return info
}
