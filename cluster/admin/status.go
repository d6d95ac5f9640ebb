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

// minFreeShare is the free disk space below which a node is listed.
const minFreeShare = 1 << 30

// problem is something that is wrong with a cluster.
type problem struct{ about, what, help string }

// Status checks the health of the cluster. It returns ErrProblems if it has listed any.
func (a *Admin) Status(ctx context.Context) error {
	resp, stale, err := a.readNodes(ctx)
	if err != nil {
		return err
	}
	found := nodeProblems(resp.GetNodes())
	if stale != nil {
		found = append([]problem{{"cluster", "has no leader, so nothing can be changed", "start enough of its voting nodes: most of them must run"}}, found...)
	}
	usage, err := files.NewClusterStore(a.Client).ServerUsage(ctx)
	if err != nil {
		found = append(found, problem{"files", "cannot be counted: " + err.Error(), "try again once there is a leader"})
	}
	found = append(found, storeProblems(usage.GetServers())...)
	found = append(found, certificateProblems(usage.GetServers(), time.Now())...)
	jobs, err := queryclient.ContinuousJobs{Client: a.Client}.List(ctx)
	if err != nil && stale == nil {
		found = append(found, problem{"jobs", "cannot be listed: " + err.Error(), "try again"})
	}
	found = append(found, jobProblems(jobs.GetJobs())...)
	defer a.showNotices(ctx, resp.GetNodes(), usage.GetServers(), jobs.GetJobs())
	if len(found) == 0 && a.Format == "" {
		_, err := fmt.Fprintf(a.Out, "well: %s, %s of %s, %s%s\n", human.Count(int64(len(usage.GetServers())), "node"),
			human.Count(usage.GetFiles(), "file"), human.Bytes(usage.GetBytes()), human.Count(int64(len(jobs.GetJobs())), "continuous job"), toleranceText(resp.GetNodes(), replicas(ctx, a.Client)))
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

// nodeProblems are those of nodes as the log and gossip have them.
func nodeProblems(nodes []*api.NodeInfo) (found []problem) {
	if cordonsText(nodes) != "" && !slices.ContainsFunc(nodes, acceptsWork) {
		found = append(found, problem{"cluster", "runs no queries: all nodes that could are cordoned", "rainsql uncordon, for one of them"})
	}
	for _, n := range nodes {
		switch status := n.GetStatus(); {
		case status == state.Down.String():
			found = append(found, problem{
				n.GetName(), fmt.Sprintf("is down since %s; its blocks have a copy less until it is back, or %s", time.UnixMicro(n.GetSinceMicros()).UTC().Format(time.DateTime), removalText(n)),
				"start it again; if it is lost for good: rainsql leave " + nameForCommand(nodes, n),
			})
		case status == state.Active.String() && !n.GetAlive():
			found = append(found, problem{n.GetName(), "does not answer", "look at its machine and its network"})
		}
	}
	return found
}

// removalText tells when a node that is down is removed, and others get copies of its blocks.
func removalText(n *api.NodeInfo) string {
	switch at := n.GetRemovalMicros(); {
	case at > 0:
		return "is removed at " + time.UnixMicro(at).UTC().Format(time.TimeOnly)
	case at < 0:
		return "is removed by hand, as --evict-after is negative"
	}
	return "is removed after --evict-after (10 minutes by default)"
}

// nameForCommand is how a command names a node: by its id if another one has its name, as after a lost disk.
func nameForCommand(nodes []*api.NodeInfo, n *api.NodeInfo) string {
	if slices.ContainsFunc(nodes, func(o *api.NodeInfo) bool {
		return o.GetName() == n.GetName() && o.GetStatus() != state.Evicted.String() && !slices.Equal(o.GetId(), n.GetId())
	}) {
		return idText(n.GetId())
	}
	return n.GetName()
}

// certificateWarning is how long before its end a node's certificate is listed.
const certificateWarning = 14 * 24 * time.Hour

// certificateProblems are the nodes whose certificates end soon.
func certificateProblems(nodes []*api.ServerUsage, now time.Time) (found []problem) {
	for _, n := range nodes {
		ends := n.GetUsage().GetCertificateEndsMicros()
		if at := time.UnixMicro(ends).UTC(); ends != 0 && at.Sub(now) < certificateWarning {
			found = append(found, problem{n.GetName(), "its certificate ends on " + at.Format(time.DateTime), "make another: rainsql cert node " + n.GetName()})
		}
	}
	return found
}

// storeProblems are those of the nodes' disks and blocks.
func storeProblems(nodes []*api.ServerUsage) (found []problem) {
	for _, n := range nodes {
		u := n.GetUsage()
		if u == nil {
			continue // it is down, or does not answer: see above
		}
		if free := u.GetFreeBytes(); free >= 0 && free < minFreeShare {
			found = append(found, problem{n.GetName(), human.Bytes(free) + " are free on its disk", "make room, or add a node"})
		}
		if u.GetLost() > 0 {
			found = append(found, problem{n.GetName(), human.Count(u.GetLost(), "block") + " that it should have are on no node", "their files: rainsql fs check; to remove one: rainsql fs rm NAME"})
		}
		if coming := u.GetMissing() - u.GetLost(); coming > 0 {
			found = append(found, problem{n.GetName(), human.Count(coming, "block") + " that it should have are not there yet", "wait: it fetches them; at once: rainsql fs check --repair"})
		}
	}
	return found
}

// jobProblems are those of continuous jobs that fail, or lose most of their rows.
func jobProblems(jobs []*api.StreamInfo) (found []problem) {
	for _, j := range jobs {
		if strings.HasPrefix(j.GetStatus(), "failing") {
			why, _, _ := strings.Cut(j.GetReason(), "\n")
			found = append(found, problem{j.GetName(), "fails, and is tried again: " + why, "rainsql job show " + j.GetName()})
		}
		for _, clash := range j.GetClashes() {
			what, help, _ := strings.Cut(clash, ": ")
			found = append(found, problem{j.GetName(), what, help})
		}
		if p := j.GetProgress(); 2*p.GetRecentLate() > p.GetRecentRead() {
			found = append(found, problem{
				j.GetName(), fmt.Sprintf("most of its last rows were late, %d of %d: their windows had closed", p.GetRecentLate(), p.GetRecentRead()),
				"give it a longer WATERMARK, and LATE INTO to keep such rows",
			})
		}
	}
	slices.SortFunc(found, func(a, b problem) int { return strings.Compare(a.about, b.about) })
	return found
}
