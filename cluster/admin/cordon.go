package admin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
)

// contactWait is how long `rainsql drain` waits for an unresponsive cluster. It matches the default
// timeout of other commands.
const contactWait = 10 * time.Second

// Cordon stops the cluster from scheduling new work on a node.
func (a *Admin) Cordon(ctx context.Context, name string) error {
	n, err := a.setCordon(ctx, name, state.NoNewWork)
	if err != nil {
		return err
	}
	a.Out.Noticef("%s is cordoned and will get no new work until you run 'rainsql uncordon %s'", n.GetName(), name)
	return nil
}

// Uncordon undoes Cordon and Drain.
func (a *Admin) Uncordon(ctx context.Context, name string) error {
	n, err := a.setCordon(ctx, name, state.NoCordon)
	if err != nil {
		return err
	}
	a.Out.Noticef("%s is accepting work", n.GetName())
	return nil
}

func (a *Admin) setCordon(ctx context.Context, name string, cordon state.Cordon) (*api.NodeInfo, error) {
	nodes := &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}}
	resp, err := a.Client.Read(ctx, nodes)
	if err != nil {
		return nil, err
	}
	id, err := FindNode(resp.GetNodes(), name, true)
	if err != nil {
		return nil, err
	}
	another := slices.ContainsFunc(resp.GetNodes(), func(n *api.NodeInfo) bool {
		return state.ID(n.GetId()) != id && acceptsWork(n)
	})
	if cordon != state.NoCordon && !another {
		return nil, fmt.Errorf("cannot cordon %s: no other node can take over its work; see 'rainsql nodes'", name)
	}
	if err := Propose(ctx, a.Client, cordon.SettingEntry(id)); err != nil {
		return nil, err
	}
	if resp, err = a.Client.Read(ctx, nodes); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(resp.GetNodes(), func(n *api.NodeInfo) bool { return state.ID(n.GetId()) == id })
	if i < 0 {
		return nil, fmt.Errorf("%s has left the cluster", name)
	}
	if n := resp.GetNodes()[i]; cordon == state.NoCordon || n.GetCordons() {
		return n, nil
	}
	return nil, fmt.Errorf("%s is cordoned but will still get work, because the leader runs an older version of "+
		"rainsql that does not support cordons; upgrade the leader", name)
}

func acceptsWork(n *api.NodeInfo) bool {
	return n.GetStatus() == state.Active.String() && n.GetAlive() && n.GetCordon() == ""
}

// drainEvery is how often Drain checks whether the node still has work.
const drainEvery = 250 * time.Millisecond

// Drain cordons a node, moves its work to other nodes, and waits until the node is idle.
func (a *Admin) Drain(ctx context.Context, name string) error {
	first, cancel := context.WithTimeout(ctx, contactWait)
	defer cancel()
	n, err := a.setCordon(first, name, state.NoWork)
	if err != nil {
		return err
	}
	var left []string
	for {
		now, alone, err := workOf(ctx, a.Client, n)
		switch {
		case err == nil && len(now) == 0 && alone:
			a.Out.Noticef("%s is drained, but remains the leader because it is the only voter; "+
				"the cluster cannot accept writes while this server is stopped", n.GetName())
			return nil
		case err == nil && len(now) == 0:
			a.Out.Noticef("%s is drained and can be stopped; run 'rainsql uncordon %s' to let it accept work again",
				n.GetName(), name)
			return nil
		case err == nil:
			left = now
		case ctx.Err() == nil:
			return err
		case left == nil:
			return errors.Join(errkind.Unavailable.Errorf(
				"%s is cordoned, but its remaining work could not be determined", n.GetName()), err)
		}
		select {
		case <-time.After(drainEvery):
		case <-ctx.Done():
			return errkind.Unavailable.Errorf("%s is cordoned, but after %v (--wait) it still has:\n  %s",
				n.GetName(), a.Wait, strings.Join(left, "\n  "))
		}
	}
}

// workOf describes the work that a node is doing, apart from serving files. Leadership does not
// count as work if the node is the only voter, because no other node could take over.
func workOf(ctx context.Context, c *client.Client, n *api.NodeInfo) (work []string, isOnlyVoter bool, err error) {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return nil, false, err
	}
	if resp.GetLeader() == idText(n.GetId()) {
		isOnlyVoter = !slices.ContainsFunc(resp.GetNodes(), func(o *api.NodeInfo) bool {
			return o.GetVoter() && !bytes.Equal(o.GetId(), n.GetId())
		})
		if !isOnlyVoter {
			work = append(work, "Raft leadership")
		}
	}
	if resp, err = c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{}}}); err != nil {
		return nil, false, err
	}
	continuous, err := queryclient.ContinuousJobs{Client: c}.List(ctx)
	if err != nil {
		return nil, false, err
	}
	for _, j := range continuous.GetJobs() {
		if j.GetDriver() == n.GetName() {
			work = append(work, "continuous job "+j.GetName())
		}
	}
	known := map[uint64]bool{}
	for _, j := range resp.GetJobs() {
		if j.GetEndedMicros() != 0 {
			continue
		}
		// A query counts as work as soon as the Raft log assigns slots to it, even if its tasks
		// have not started.
		full, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: j.GetId()}}})
		if err != nil {
			return nil, false, err
		}
		if slices.ContainsFunc(full.GetJobs(), func(j *api.JobInfo) bool {
			return j.GetEndedMicros() == 0 && takesPart(j, n)
		}) {
			known[j.GetId()] = true
			age := time.Duration(resp.GetNowMicros()-j.GetSubmittedMicros()) * time.Microsecond
			work = append(work, fmt.Sprintf("query %d, running for %v: %s",
				j.GetId(), age.Round(time.Second), j.GetText()))
		}
	}
	tasks, err := RunningTasks(ctx, c, 0) // the query list omits epochs of continuous jobs
	if err != nil {
		return nil, false, err
	}
	if slices.Contains(tasks.GetSilent(), n.GetName()) {
		work = append(work, "an unknown number of tasks (the node is not responding)")
	}
	for _, t := range tasks.GetTasks() {
		if bytes.Equal(t.GetNode(), n.GetId()) && !known[t.GetJob()] {
			known[t.GetJob()] = true
			work = append(work, fmt.Sprintf("tasks of job %d", t.GetJob()))
		}
	}
	return work, isOnlyVoter, nil
}

// takesPart reports whether a query has slots on node n or uses that node as its gateway.
func takesPart(j *api.JobInfo, n *api.NodeInfo) bool {
	return bytes.Equal(j.GetGateway(), n.GetId()) ||
		slices.ContainsFunc(j.GetPlaces(), func(p *api.NodeSlots) bool {
			return p.GetNode() == n.GetName() && p.GetSlots() > 0
		})
}
