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

// showNotices writes what is worth knowing of a cluster, but no problem.
func (a *Admin) showNotices(ctx context.Context, nodes []*api.NodeInfo, usage []*api.ServerUsage, jobs []*api.StreamInfo) {
	queries := &api.ReadResponse{}
	if resp, _, err := a.read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{}}}); err == nil { // a notice is not worth an error
		queries = resp
	}
	for _, text := range []string{
		versionsText(nodes), cordonsText(nodes), zonesText(nodes), votersText(nodes), replacedCopiesText(usage),
		queuedText(queries.GetJobs(), queries.GetNowMicros()), waitingJobsText(jobs), aheadText(jobs, time.Now()),
	} {
		if text != "" {
			a.Out.Noticef("%s", text)
		}
	}
}

// replicas returns how many copies are kept of each block.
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

// toleranceText tells how many nodes of a cluster that is well may fail without loss: most voters must be left, and a copy of each block.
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
		return "; any one of them may fail"
	default:
		return fmt.Sprintf("; any %d of them may fail", n)
	}
}

// replacedCopiesText names the nodes whose disks have damaged copies of blocks.
func replacedCopiesText(nodes []*api.ServerUsage) string {
	var parts []string
	for _, n := range nodes {
		if bad := n.GetUsage().GetBad(); bad > 0 {
			parts = append(parts, n.GetName()+" "+human.Thousands(bad))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "damaged copies of blocks that nodes have replaced since they were started, as their disks may be failing: " + strings.Join(parts, ", ")
}

// longWait is how long a query must have waited for slots to be worth a notice.
const longWait = 10 * time.Second

// queuedText tells how many queries wait for slots.
func queuedText(jobs []*api.JobInfo, now int64) string {
	var waiting, longest int64
	for _, j := range jobs {
		if waited := now - j.GetSubmittedMicros(); j.GetStatus() == state.Queued.String() && waited >= longWait.Microseconds() {
			waiting, longest = waiting+1, max(longest, waited)
		}
	}
	if waiting == 0 {
		return ""
	}
	return fmt.Sprintf("%s waiting for slots, up to %v; 'rainsql jobs' lists those that have them", human.Count(waiting, "query"), (time.Duration(longest) * time.Microsecond).Round(time.Second))
}

// waitingJobsText names the continuous jobs that wait, and for what.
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
	return "continuous jobs that wait: " + strings.Join(parts, ", ")
}

// versionsText tells which versions the nodes run, if these differ. It is no problem, or a script that upgrades one node after the other, each once all is well, would
// never end.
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
	return "nodes run different versions, as they should only during an upgrade: " + strings.Join(parts, "; ")
}

// cordonsText names the nodes that get no work because of a cordon, which is easily forgotten.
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
	return "nodes that get no work until 'rainsql uncordon': " + strings.Join(names, ", ")
}

// zonesText names the nodes without a zone, if others have one: two copies of a block may be lost with such a node and a zone.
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
	return "nodes without a zone, unlike the others: " + strings.Join(without, ", ") + "; start them with --zone"
}

// votersText names the nodes whose loss would stop all changes, where there are several nodes.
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
		return "the cluster takes no changes if " + voters[0] + " is lost, its only voter: start a third node"
	}
	return "the cluster takes no changes if one more of its voters is lost: " + strings.Join(voters, ", ")
}

// aheadText names the continuous jobs that keep windows open for rows dated after the clock.
func aheadText(jobs []*api.StreamInfo, now time.Time) string {
	var names []string
	for _, j := range jobs {
		if p := j.GetProgress(); p.GetAhead() > 0 && p.GetFurthestMicros() > now.UnixMicro() {
			names = append(names, fmt.Sprintf("%s (%s, up to %s)", j.GetName(), human.Count(p.GetAhead(), "row"), formatMicros(p.GetFurthestMicros())))
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return "jobs with rows dated after the clock, by which no window closes: " + strings.Join(names, ", ")
}
