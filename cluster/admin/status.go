package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
)

// minFreeBytes is the free disk space, in bytes, below which Status reports a problem.
const minFreeBytes = 1 << 30

// A problem is one row of `rainsql status`: the affected component, the symptom and a suggested
// fix.
type problem struct{ about, what, help string }

// Status checks the health of the cluster. If it finds problems, it lists them and returns
// ErrProblems.
func (a *Admin) Status(ctx context.Context) error {
	resp, stale, err := a.readNodes(ctx)
	if err != nil {
		return err
	}
	found := nodeProblems(resp.GetNodes())
	if stale != nil {
		found = append([]problem{
			{"cluster", "has no leader and cannot accept writes",
				"restore quorum by starting a majority of the voting nodes"},
		}, found...)
	}
	usage, err := files.NewClusterStore(a.Client).ServerUsage(ctx)
	if err != nil {
		found = append(found, problem{
			"files", "cannot get storage usage: " + err.Error(), "retry once the cluster has a leader",
		})
	}
	found = append(found, storeProblems(usage.GetServers())...)
	found = append(found, certificateProblems(usage.GetServers(), time.Now())...)
	jobs, err := queryclient.ContinuousJobs{Client: a.Client}.List(ctx)
	if err != nil && stale == nil {
		found = append(found, problem{"jobs", "cannot list jobs: " + err.Error(), "try again"})
	}
	found = append(found, jobProblems(jobs.GetJobs())...)
	defer a.showNotices(ctx, resp.GetNodes(), usage.GetServers(), jobs.GetJobs())
	if len(found) == 0 && a.Format == "" {
		_, err := fmt.Fprintf(a.Out, "healthy: %s, %s (%s), %s%s\n",
			human.Count(int64(len(usage.GetServers())), "node"),
			human.Count(usage.GetFiles(), "file"), human.Bytes(usage.GetBytes()),
			human.Count(int64(len(jobs.GetJobs())), "continuous job"),
			toleranceText(resp.GetNodes(), replicas(ctx, a.Client)))
		return err
	}
	t := listing.NewTextTable("about", "problem", "what helps")
	for _, p := range found {
		t.Add(p.about, p.what, p.help)
	}
	if err := a.show(t, nil); err != nil || len(found) == 0 {
		return err
	}
	return ErrProblems
}

// nodeProblems returns the problems with nodes that can be detected from the Raft log and from
// gossip.
func nodeProblems(nodes []*api.NodeInfo) (found []problem) {
	if cordonsText(nodes) != "" && !slices.ContainsFunc(nodes, acceptsWork) {
		found = append(found, problem{
			"cluster", "cannot run queries: all available nodes are cordoned",
			"uncordon at least one node: rainsql uncordon NODE",
		})
	}
	for _, n := range nodes {
		switch status := n.GetStatus(); {
		case status == state.Down.String():
			found = append(found, problem{
				n.GetName(), fmt.Sprintf("down since %s; its blocks are under-replicated until the node returns or %s",
					time.UnixMicro(n.GetSinceMicros()).UTC().Format(time.DateTime), removalText(n)),
				"restart the node, or if it is permanently lost, run: rainsql leave " + nameForCommand(nodes, n),
			})
		case status == state.Active.String() && !n.GetAlive():
			found = append(found, problem{n.GetName(), "not responding", "check its host and network connection"})
		}
	}
	return found
}

// removalText describes when a down node will be removed. The removal triggers replication of the
// node's blocks to other nodes.
func removalText(n *api.NodeInfo) string {
	switch at := n.GetRemovalMicros(); {
	case at > 0:
		return "is removed at " + time.UnixMicro(at).UTC().Format(time.TimeOnly)
	case at < 0:
		return "is removed manually (--evict-after is negative)"
	}
	return "is removed after --evict-after (10 minutes by default)"
}

// nameForCommand returns the argument that identifies node n in a suggested command. This is
// normally the node's name. If another node has the same name, as happens after a disk is lost, it
// is the node's ID.
func nameForCommand(nodes []*api.NodeInfo, n *api.NodeInfo) string {
	if slices.ContainsFunc(nodes, func(o *api.NodeInfo) bool {
		return o.GetName() == n.GetName() && o.GetStatus() != state.Evicted.String() &&
			!slices.Equal(o.GetId(), n.GetId())
	}) {
		return idText(n.GetId())
	}
	return n.GetName()
}

// certificateWarning is how far in advance Status warns that a certificate will expire.
const certificateWarning = 14 * 24 * time.Hour

// certificateProblems returns a problem for each node whose certificate expires soon.
func certificateProblems(nodes []*api.ServerUsage, now time.Time) (found []problem) {
	for _, n := range nodes {
		ends := n.GetUsage().GetCertificateEndsMicros()
		if at := time.UnixMicro(ends).UTC(); ends != 0 && at.Sub(now) < certificateWarning {
			found = append(found, problem{
				n.GetName(), "certificate expires on " + at.Format(time.DateTime),
				"issue a new certificate: rainsql cert node " + n.GetName(),
			})
		}
	}
	return found
}

// storeProblems returns the problems with the nodes' disk space and blocks.
func storeProblems(nodes []*api.ServerUsage) (found []problem) {
	for _, n := range nodes {
		u := n.GetUsage()
		if u == nil {
			continue // unreachable nodes are reported by nodeProblems
		}
		if free := u.GetFreeBytes(); free >= 0 && free < minFreeBytes {
			found = append(found, problem{
				n.GetName(), human.Bytes(free) + " of disk space left", "free up disk space or add a node",
			})
		}
		if u.GetLost() > 0 {
			found = append(found, problem{
				n.GetName(), human.Count(u.GetLost(), "block") + " lost, with no replica on any node",
				"list the affected files with 'rainsql fs check'; remove them with 'rainsql fs rm NAME'",
			})
		}
		if coming := u.GetMissing() - u.GetLost(); coming > 0 {
			found = append(found, problem{
				n.GetName(), human.Count(coming, "block") + " not yet replicated to this node",
				"wait for replication to finish, or run 'rainsql fs check --repair' to repair now",
			})
		}
	}
	return found
}

// jobProblems returns a problem for each continuous job that is failing, conflicts with another
// job, has a warning, or drops most of its rows because they are late.
func jobProblems(jobs []*api.StreamInfo) (found []problem) {
	for _, j := range jobs {
		if strings.HasPrefix(j.GetStatus(), "failing") {
			why, _, _ := strings.Cut(j.GetReason(), "\n")
			found = append(found, problem{
				j.GetName(), "failing and being retried: " + why, "rainsql job show " + j.GetName(),
			})
		}
		for _, clash := range j.GetClashes() {
			what, help, _ := strings.Cut(clash, ": ")
			found = append(found, problem{j.GetName(), what, help})
		}
		for _, w := range j.GetWarnings() {
			found = append(found, problem{j.GetName(), w.GetText(), w.GetHint()})
		}
		if p := j.GetProgress(); 2*p.GetRecentLate() > p.GetRecentRead() {
			found = append(found, problem{
				j.GetName(),
				fmt.Sprintf("most of the recent rows (%d of %d) arrived late, after their windows had closed",
					p.GetRecentLate(), p.GetRecentRead()),
				"increase the WATERMARK delay, and use LATE INTO to keep late rows",
			})
		}
	}
	slices.SortFunc(found, func(a, b problem) int { return strings.Compare(a.about, b.about) })
	return found
}
