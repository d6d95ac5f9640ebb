package clusters

import (
	"fmt"
	"strings"
	"testing"
)

// After a backlog, a job's small epochs return to a single slot, so that they run on one server.
// The next backlog gets several slots again.
func TestEpochSlotsFollowTheLoad(t *testing.T) {
	withViews(t, func(t *testing.T, c *Cluster, v viewClient) {
		const backlog = 400_000
		rows := backlog
		// add appends rows and returns the largest number of slots among the epochs since then.
		add := func(n int) (slots int) {
			since := c.Leader().Node().Coordinator().State().Index()
			v.add(strings.Repeat("a,1\n", n))
			rows += n
			v.await("FROM 'j.csv'", fmt.Sprint("rows ", rows))
			for j := range c.Leader().Node().Coordinator().State().Jobs() {
				if j.EpochOf != 0 && j.ID > since {
					slots = max(slots, len(j.Slots))
				}
			}
			return slots
		}
		v.add("k,n\n" + strings.Repeat("a,1\n", backlog))
		v.run("SET parallelism = 3; CREATE JOB j AS FROM 'in.csv' FOLLOW AGGREGATE sum(n) AS rows INTO 'j.csv'")
		v.await("FROM 'j.csv'", fmt.Sprint("rows ", rows))
		add(1)
		if slots := add(1); slots != 1 {
			t.Errorf("a small epoch has %d slots", slots)
		}
		add(backlog)
		if slots := add(backlog); slots < 2 {
			t.Errorf("a large epoch has %d slots", slots)
		}
	})
}
