package sqlgen

import (
	"strings"
	"testing"
)

// TestSmaller checks that a query can be reproduced from its decisions and that shrinking preserves
// the required property.
func TestSmaller(t *testing.T) {
	shrunk := 0
	for seed := range uint64(300) {
		q := New(7, seed, "q_")
		if again := q.from(q.made); again.Text != q.Text {
			t.Fatalf("from the same decisions:\n%s\n%s", q.Text, again.Text)
		}
		if !strings.Contains(q.Text, "ROLLUP") {
			continue
		}
		small := q.Smaller(500, func(c *Query) bool { return strings.Contains(c.Text, "ROLLUP") })
		if !strings.Contains(small.Text, "ROLLUP") {
			t.Fatalf("%s has become %s", q.Text, small.Text)
		}
		if len(small.Text) < 150 {
			shrunk++
		}
	}
	if shrunk < 5 {
		t.Errorf("only %d queries have become small", shrunk)
	}
}
