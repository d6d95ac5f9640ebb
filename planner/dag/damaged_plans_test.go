package dag_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/test/messages"
)

// TestDamagedPlans corrupts each part of the JSON of many plans. Each result must either be
// rejected or survive a round trip unchanged.
func TestDamagedPlans(t *testing.T) {
	refused, taken := 0, 0
	for _, src := range scripts {
		wire, err := dag.Encode(build(t, src, 2))
		if err != nil {
			t.Fatal(err)
		}
		r, n := messages.Damage(t, wire, 97, func(data []byte) ([]byte, error) {
			g, err := dag.Decode(data)
			if err != nil {
				return nil, err
			}
			_ = g.String()
			return dag.Encode(g)
		})
		refused, taken = refused+r, taken+n
	}
	if refused < 100 || taken < 20 {
		t.Errorf("%d rejected, %d accepted", refused, taken)
	}
}

// TestPlanTooLarge checks that input over the size limit is rejected before it is parsed.
func TestPlanTooLarge(t *testing.T) {
	text := make([]byte, dag.MaxWireBytes+1)
	for size, want := range map[int]string{
		dag.MaxWireBytes: "not a plan: ", dag.MaxWireBytes + 1: "plan of 67108865 bytes exceeds the limit of 67108864",
	} {
		if _, err := dag.Decode(text[:size]); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}
