package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/human"
)

// showNotices reports conditions that are worth knowing about but do not make the cluster
// unhealthy.
func (a *Admin) showNotices(
	ctx context.Context, nodes []*api.NodeInfo, usage []*api.ServerUsage, jobs []*api.StreamInfo,
) {
	queries := &api.ReadResponse{}
	// notices are best effort
	if resp, _, err := a.read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{}}}); err == nil {
		queries = resp
	}
	for _, text := range []string{
		versionsText(nodes), cordonsText(nodes), zonesText(nodes), votersText(nodes), replacedReplicasText(usage),
		queuedText(queries.GetJobs(), queries.GetNowMicros()), waitingJobsText(jobs), aheadText(jobs, time.Now()),
	} {
		if text != "" {
			a.Out.Noticef("%s", text)
		}
	}
}

// replicas returns the number of replicas that the cluster keeps of each block.
func replicas(ctx context.Context, c *client.Client) int {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Settings{Settings: &api.Nothing{}}})
	if err != nil {
		return 1
	}
	for _, s := range resp.GetSettings() {
		if s.GetName() == state.ReplicasSetting {
			if n, err := strconv.Atoi(s.GetValue()); err == nil {
				return n
			}
		}
	}
	return state.DefaultReplicas
}

// toleranceText describes how many node failures a healthy cluster can tolerate while keeping a
// quorum of voters and at least one replica of each block.
func toleranceText(nodes []*api.NodeInfo, replicas int) string {
	voters, active := 0, 0
	for _, n := range nodes {
		if n.GetStatus() == state.Active.String() {
			active++
			if n.GetVoter() {
				voters++
			}
		}
	}
	switch n := min((voters-1)/2, min(active, replicas)-1); {
	case n < 1:
		return ""
	case n == 1:
		return "; can tolerate 1 node failure"
	default:
		return fmt.Sprintf("; can tolerate %d node failures", n)
	}
}

// replacedReplicasText lists the nodes that have found and replaced damaged replicas.
func replacedReplicasText(nodes []*api.ServerUsage) string {
	var parts []string
	for _, n := range nodes {
		if bad := n.GetUsage().GetBad(); bad > 0 {
			parts = append(parts, n.GetName()+" "+human.Thousands(bad))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "damaged replicas replaced since startup, by node (these disks may be failing): " + strings.Join(parts, ", ")
}

// longWait is how long a query must wait for slots before it is reported in a notice.
const longWait = 10 * time.Second

// queuedText describes the queries that have been waiting for slots for at least longWait.
func queuedText(jobs []*api.JobInfo, now int64) string {
	var waiting, longest int64
	for _, j := range jobs {
		if waited := now - j.GetSubmittedMicros(); j.GetStatus() == state.Queued.String() &&
			waited >= longWait.Microseconds() {
			waiting, longest = waiting+1, max(longest, waited)
		}
	}
	if waiting == 0 {
		return ""
	}
	return fmt.Sprintf("%s waiting for slots (longest wait %v); run 'rainsql jobs' to see which jobs hold the slots",
		human.Count(waiting, "query"), (time.Duration(longest) * time.Microsecond).Round(time.Second))
}

// waitingJobsText lists the continuous jobs that are waiting, with the reason for each.
func waitingJobsText(jobs []*api.StreamInfo) string {
	var parts []string
	for _, j := range jobs {
		if j.GetStatus() == "waiting" {
			why, _, _ := strings.Cut(j.GetWait(), "\n")
			parts = append(parts, fmt.Sprintf("%s (%s)", j.GetName(), why))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	slices.Sort(parts)
	return "waiting continuous jobs: " + strings.Join(parts, ", ")
}

// versionsText lists the versions that the nodes run, if there is more than one. Mixed versions are
// a notice rather than a problem. Otherwise, a rolling upgrade that waits for a healthy status
// after each node would never finish.
func versionsText(nodes []*api.NodeInfo) string {
	by := map[string][]string{}
	for _, n := range nodes {
		if n.GetVersion() != "" {
			by[n.GetVersion()] = append(by[n.GetVersion()], n.GetName())
		}
	}
	if len(by) < 2 {
		return ""
	}
	var parts []string
	for _, version := range slices.Sorted(maps.Keys(by)) {
		slices.Sort(by[version])
		parts = append(parts, fmt.Sprintf("%s on %s", version, strings.Join(by[version], ", ")))
	}
	return "nodes are running different versions, which is expected only during an upgrade: " +
		strings.Join(parts, "; ")
}

// cordonsText lists the cordoned nodes, because it is easy to forget to uncordon them.
func cordonsText(nodes []*api.NodeInfo) string {
	var names []string
	for _, n := range nodes {
		if n.GetCordon() != "" && n.GetStatus() != state.Evicted.String() {
			names = append(names, n.GetName())
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return "cordoned nodes (they get no new work until you run 'rainsql uncordon'): " + strings.Join(names, ", ")
}

// zonesText lists the nodes that have no zone, if other nodes have one. Such a node may physically
// share a zone with another node, so one zone failure could take out two replicas of a block.
func zonesText(nodes []*api.NodeInfo) string {
	var without []string
	zoned := false
	for _, n := range nodes {
		if n.GetStatus() == state.Evicted.String() {
			continue
		}
		if zoned = zoned || n.GetZone() != ""; n.GetZone() == "" {
			without = append(without, n.GetName())
		}
	}
	if !zoned || len(without) == 0 {
		return ""
	}
	slices.Sort(without)
	return "some nodes have a zone, but these do not: " + strings.Join(without, ", ") + "; restart them with --zone"
}

// votersText returns a warning if the failure of one more voter would cost a multi-node cluster its
// quorum.
func votersText(nodes []*api.NodeInfo) string {
	var voters []string
	running, members := 0, 0
	for _, n := range nodes {
		if n.GetStatus() == state.Evicted.String() {
			continue
		}
		if members++; !n.GetVoter() {
			continue
		}
		if voters = append(voters, n.GetName()); n.GetAlive() && n.GetStatus() == state.Active.String() {
			running++
		}
	}
	if members < 2 || running > len(voters)/2+1 {
		return ""
	}
	slices.Sort(voters)
	if len(voters) == 1 {
		return "the cluster will lose quorum and stop accepting writes if its only voter, " + voters[0] +
			", fails; add a third node"
	}
	return "the cluster will lose quorum and stop accepting writes if one more voter fails; voters: " +
		strings.Join(voters, ", ")
}

// aheadText lists the continuous jobs that are keeping windows open for rows with future
// timestamps.
func aheadText(jobs []*api.StreamInfo, now time.Time) string {
	var names []string
	for _, j := range jobs {
		if p := j.GetProgress(); p.GetAhead() > 0 && p.GetFurthestMicros() > now.UnixMicro() {
			names = append(names, fmt.Sprintf("%s (%s, up to %s)",
				j.GetName(), human.Count(p.GetAhead(), "row"), formatMicros(p.GetFurthestMicros())))
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return "jobs that have read rows with future timestamps, which do not close windows: " + strings.Join(names, ", ")
}
