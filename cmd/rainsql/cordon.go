package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
)

const cordonText = `Keeps new work from a node, by its name or id prefix: tasks of queries,
continuous jobs, and clients that would ask it. The queries and jobs that run
there go on, and its blocks of files stay and are served. The node stays
cordoned, through restarts too, until 'rainsql uncordon'.`

const drainText = `Cordons a node ('rainsql cordon'), has the others take its continuous jobs and
the leadership, and waits until its queries have ended. If --wait is over
first, what still runs there is listed, and the exit status is 1. Its server
can be stopped even then: the others do that work anew, and nothing is lost.
'rainsql uncordon' gives the node work again.`

// drainWait is how long `rainsql drain` waits unless told otherwise: most queries are over by then.
const drainWait = 5 * time.Minute

// contactWait bounds the wait of `rainsql drain` for a cluster that does not answer, as other commands wait by default.
const contactWait = 10 * time.Second

// newCordonCommands are the commands that keep work from a node.
func newCordonCommands(std streams) []*cobra.Command {
	cordon, _ := newClusterCommand(std, "cordon NODE", "Give a node no new work", argumentRange(1, 1), false, (*clusterFlags).cordon)
	cordon.Long = cordonText
	uncordon, _ := newClusterCommand(std, "uncordon NODE", "Give a node work again, after cordon or drain", argumentRange(1, 1), false, (*clusterFlags).uncordon)
	drain, f := newClusterCommand(std, "drain NODE", "Take all work from a node, and wait until it has none", argumentRange(1, 1), false, (*clusterFlags).drainNode)
	drain.Long = drainText
	f.wait = drainWait
	drain.Flags().Lookup("wait").DefValue = drainWait.String()
	return []*cobra.Command{cordon, uncordon, drain}
}

// cordon is `rainsql cordon`.
func (f *clusterFlags) cordon(ctx context.Context, c *client.Client, args []string) error {
	n, err := f.setCordon(ctx, c, args[0], state.NoNewWork)
	if err != nil {
		return err
	}
	fmt.Fprintf(f.std.err, "%s gets no new work, until 'rainsql uncordon %s'\n", n.GetName(), args[0])
	return nil
}

// uncordon is `rainsql uncordon`.
func (f *clusterFlags) uncordon(ctx context.Context, c *client.Client, args []string) error {
	n, err := f.setCordon(ctx, c, args[0], state.NoCordon)
	if err != nil {
		return err
	}
	fmt.Fprintf(f.std.err, "%s gets work\n", n.GetName())
	return nil
}

func (f *clusterFlags) setCordon(ctx context.Context, c *client.Client, name string, cordon state.Cordon) (*api.NodeInfo, error) {
	nodes := &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}}
	resp, err := c.Read(ctx, nodes)
	if err != nil {
		return nil, err
	}
	id, err := findNode(resp.GetNodes(), name, true)
	if err != nil {
		return nil, err
	}
	another := slices.ContainsFunc(resp.GetNodes(), func(n *api.NodeInfo) bool { return state.ID(n.GetId()) != id && acceptsWork(n) })
	if cordon != state.NoCordon && !another {
		return nil, fmt.Errorf("%s stays as it is: no other node would take its work, as 'rainsql nodes' shows", name)
	}
	if err := propose(ctx, c, cordon.SettingEntry(id)); err != nil {
		return nil, err
	}
	if resp, err = c.Read(ctx, nodes); err != nil {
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

// drainNode is `rainsql drain`.
func (f *clusterFlags) drainNode(ctx context.Context, c *client.Client, args []string) error {
	first, cancel := context.WithTimeout(ctx, contactWait)
	defer cancel()
	n, err := f.setCordon(first, c, args[0], state.NoWork)
	if err != nil {
		return err
	}
	var left []string
	for {
		now, alone, err := workOf(ctx, c, n)
		switch {
		case err == nil && len(now) == 0 && alone:
			fmt.Fprintf(f.std.err, "%s has no work any more, but leads, as no other node has a vote: while its server is stopped, nothing can be changed\n", n.GetName())
			return nil
		case err == nil && len(now) == 0:
			fmt.Fprintf(f.std.err, "%s has no work any more: its server can be stopped. 'rainsql uncordon %s' gives it work again\n", n.GetName(), args[0])
			return nil
		case err == nil:
			left = now
		case ctx.Err() == nil:
			return err
		case left == nil:
			return errors.Join(fmt.Errorf("%s is cordoned, but what it still does is not known", n.GetName()), err)
		}
		select {
		case <-time.After(drainEvery):
		case <-ctx.Done():
			return fmt.Errorf("%s gets no new work, but after %v (--wait) it still has:\n  %s", n.GetName(), f.wait, strings.Join(left, "\n  "))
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
	tasks, err := runningTasks(ctx, c, 0) // epochs of continuous jobs are not among the queries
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
