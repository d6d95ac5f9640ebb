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

// contactWait bounds the wait of `rainsql drain` for a cluster that does not answer, as other commands wait by default.
const contactWait = 10 * time.Second

// Cordon keeps new work away from a node.
func (a *Admin) Cordon(ctx context.Context, name string) error {
	n, err := a.setCordon(ctx, name, state.NoNewWork)
	if err != nil {
		return err
	}
	a.Out.Noticef("%s gets no new work, until 'rainsql uncordon %s'", n.GetName(), name)
	return nil
}

// Uncordon undoes Cordon and Drain.
func (a *Admin) Uncordon(ctx context.Context, name string) error {
	n, err := a.setCordon(ctx, name, state.NoCordon)
	if err != nil {
		return err
	}
	a.Out.Noticef("%s gets work", n.GetName())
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
	another := slices.ContainsFunc(resp.GetNodes(), func(n *api.NodeInfo) bool { return state.ID(n.GetId()) != id && acceptsWork(n) })
	if cordon != state.NoCordon && !another {
		return nil, fmt.Errorf("%s stays as it is: no other node would take its work, as 'rainsql nodes' shows", name)
	}
	if err := Propose(ctx, a.Client, cordon.SettingEntry(id)); err != nil {
		return nil, err
	}
	if resp, err = a.Client.Read(ctx, nodes); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(resp.GetNodes(), func(n *api.NodeInfo) bool { return state.ID(n.GetId()) == id })
	if i < 0 {
		return nil, fmt.Errorf("%s has left", name)
	}
	if n := resp.GetNodes()[i]; cordon == state.NoCordon || n.GetCordons() {
		return n, nil
	}
	return nil, fmt.Errorf("%s is cordoned, but goes on getting work: the node that leads runs an earlier version of rainsql, which knows no cordons. Upgrade that one", name)
}

func acceptsWork(n *api.NodeInfo) bool {
	return n.GetStatus() == state.Active.String() && n.GetAlive() && n.GetCordon() == ""
}

// drainEvery is how often drain looks whether a node still has work.
const drainEvery = 250 * time.Millisecond

// Drain cordons a node, moves its work to others, and waits until it has none.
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
			a.Out.Noticef("%s has no work any more, but leads, as no other node has a vote: while its server is stopped, nothing can be changed", n.GetName())
			return nil
		case err == nil && len(now) == 0:
			a.Out.Noticef("%s has no work any more: its server can be stopped. 'rainsql uncordon %s' gives it work again", n.GetName(), name)
			return nil
		case err == nil:
			left = now
		case ctx.Err() == nil:
			return err
		case left == nil:
			return errors.Join(errkind.Unavailable.Errorf("%s is cordoned, but what it still does is not known", n.GetName()), err)
		}
		select {
		case <-time.After(drainEvery):
		case <-ctx.Done():
			return errkind.Unavailable.Errorf("%s gets no new work, but after %v (--wait) it still has:\n  %s", n.GetName(), a.Wait, strings.Join(left, "\n  "))
		}
	}
}

// workOf lists what a node does beside serving files. No other node can take the lead from one that is the only voter.
func workOf(ctx context.Context, c *client.Client, n *api.NodeInfo) (work []string, isOnlyVoter bool, err error) {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return nil, false, err
	}
	if resp.GetLeader() == idText(n.GetId()) {
		isOnlyVoter = !slices.ContainsFunc(resp.GetNodes(), func(o *api.NodeInfo) bool { return o.GetVoter() && !bytes.Equal(o.GetId(), n.GetId()) })
		if !isOnlyVoter {
			work = append(work, "the leadership")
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
			work = append(work, "the continuous job "+j.GetName())
		}
	}
	known := map[uint64]bool{}
	for _, j := range resp.GetJobs() {
		if j.GetEndedMicros() != 0 {
			continue
		}
		// Its slots count as soon as the log has them: the tasks may only be about to begin.
		full, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: j.GetId()}}})
		if err != nil {
			return nil, false, err
		}
		if slices.ContainsFunc(full.GetJobs(), func(j *api.JobInfo) bool { return j.GetEndedMicros() == 0 && takesPart(j, n) }) {
			known[j.GetId()] = true
			age := time.Duration(resp.GetNowMicros()-j.GetSubmittedMicros()) * time.Microsecond
			work = append(work, fmt.Sprintf("query %d, since %v: %s", j.GetId(), age.Round(time.Second), j.GetText()))
		}
	}
	tasks, err := RunningTasks(ctx, c, 0) // epochs of continuous jobs are not among the queries
	if err != nil {
		return nil, false, err
	}
	if slices.Contains(tasks.GetSilent(), n.GetName()) {
		work = append(work, "perhaps tasks: it does not answer")
	}
	for _, t := range tasks.GetTasks() {
		if bytes.Equal(t.GetNode(), n.GetId()) && !known[t.GetJob()] {
			known[t.GetJob()] = true
			work = append(work, fmt.Sprintf("tasks of job %d", t.GetJob()))
		}
	}
	return work, isOnlyVoter, nil
}

// takesPart reports whether a query has slots on a node, or goes by way of it.
func takesPart(j *api.JobInfo, n *api.NodeInfo) bool {
	return bytes.Equal(j.GetGateway(), n.GetId()) ||
		slices.ContainsFunc(j.GetPlaces(), func(p *api.NodeSlots) bool { return p.GetNode() == n.GetName() && p.GetSlots() > 0 })
}
