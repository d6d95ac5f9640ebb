package queryjobs

import (
	"strings"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
)

func (p *part) taskProgress() []*api.TaskProgress {
	select {
	case <-p.ready:
	default:
		return nil
	}
	var list []*api.TaskProgress
	for _, c := range p.running.Counts() {
		list = append(list, encodeTaskCount(c))
	}
	return list
}

func encodeTaskCount(c task.TaskCount) *api.TaskProgress {
	m := &api.TaskProgress{
		Stage: int64(c.Stage), Task: int64(c.Task), RowsIn: c.In, RowsOut: c.Out, Bytes: c.Bytes,
		Nanos: int64(c.Spent), WaitedNanos: int64(min(c.Waited, c.Spent)), Over: c.Over, Failed: c.Failed,
	}
	if !c.Began.IsZero() {
		m.BeganMicros = c.Began.UnixMicro()
	}
	return m
}

// stageTitles returns a short one-line description of each stage of a graph.
func stageTitles(g *dag.Graph) []string {
	labels := dag.DescribeOperators(g)
	list := make([]string, len(g.Stages))
	for i, ops := range labels.Ops {
		list[i] = report.Shorten(strings.Join(ops, " · "))
	}
	return list
}

// summary returns the progress of the attempt's tasks, stage by stage.
func (a *attempt) summary() *attemptSummary {
	s := a.gatewayJob.gateway.cfg.Log.State()
	o := &attemptSummary{attempt: a.job.Attempt}
	names := stageTitles(a.gatewayJob.graph)
	for _, st := range a.gatewayJob.graph.Stages {
		m := &api.StageInfo{Stage: int64(st.ID), Operators: names[st.ID]}
		for i := range st.Tasks {
			id := a.placement.serverOf(st.ID, i)
			m.Tasks = append(m.Tasks, &api.TaskInfo{
				Node: id[:], NodeName: report.NodeName(s, id),
				Done: &api.TaskProgress{Stage: int64(st.ID), Task: int64(i)},
			})
		}
		o.stages = append(o.stages, m)
		o.tasks += st.Tasks
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.parts {
		for _, done := range p.progress.GetTasks() {
			stage, at := done.GetStage(), done.GetTask()
			if stage >= 0 && stage < int64(len(o.stages)) && at >= 0 && at < int64(len(o.stages[stage].Tasks)) {
				o.stages[stage].Tasks[at].Done = done
			}
		}
	}
	return o
}
