package clusters

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
)

// TestReplicasChange checks that the number of replicas converges soon after the setting changes
// and that the files stay intact.
func TestReplicasChange(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		text := strings.Repeat("some text\n", 1000)
		for i := range 5 {
			put(t, s, fmt.Sprint("f", i), []byte(text))
		}
		for _, want := range []int{3, 2, 1, 3} {
			e, err := state.ChangeSetting("replicas", fmt.Sprint(want))
			if err != nil {
				t.Fatal(err)
			}
			if o, err := c.Client().Propose(t.Context(), e); err != nil || o.Err != nil {
				t.Fatal(err, o.Err)
			}
			took := c.WaitUntil(fmt.Sprint("there are copies: ", want), 10*time.Minute, func() bool {
				copies := 0
				for _, server := range c.Servers {
					held, err := files.NewClusterStore(c.Client()).HeldBlocks(t.Context(), server.Node().ID())
					if err != nil {
						t.Fatal(err)
					}
					copies += len(held)
				}
				return copies == 5*want
			})
			t.Logf("%d copies after %v", want, took)
			for i := range 5 {
				if got := string(get(t, s, fmt.Sprint("f", i))); got != text {
					t.Errorf("f%d has %d bytes", i, len(got))
				}
			}
		}
	})
}
