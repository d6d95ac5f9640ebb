package clusters

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
)

// TestAppendsToNewFile runs two queries that concurrently create the same file in append mode. The
// query that loses the race must not write a second header into the middle of the file.
func TestAppendsToNewFile(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		s := files.OpenStore(c.Client(2))
		defer s.Close()
		put(t, s, "empty.csv", nil)
		put(t, s, "unended.csv", []byte("n\n-1"))
		c.slowScans(50 * time.Millisecond)
		for name, head := range map[string]string{
			"new.csv": "n\n", "empty.csv": "n\n", "new.jsonl": "", "unended.csv": "n\n-1\n",
		} {
			query := "FROM 'numbers.csv' FILTER n % 1000 = 0 TRANSFORM n INTO '" + name + "' (mode = 'append')"
			first, second := ask(t, c, 0, 6, query), ask(t, c, 1, 6, query)
			errs := []error{(<-first).err, (<-second).err}
			rows := ""
			for i := range numbersRows / 1000 {
				if strings.HasSuffix(name, "jsonl") {
					rows += fmt.Sprintf("{\"n\":%d}\n", 1000*i)
				} else {
					rows += fmt.Sprintf("%d\n", 1000*i)
				}
			}
			want := head
			for _, err := range errs {
				if err == nil {
					want += rows
				} else if !strings.Contains(err.Error(), "changed concurrently") {
					t.Errorf("%s: %v", name, err)
				}
			}
			if got := string(get(t, s, name)); got != want {
				t.Errorf("%s: %v, %q, not %q", name, errs, got, want)
			}
			(<-ask(t, c, 0, 6, query)).want(t, "", "")
			if got := string(get(t, s, name)); got != want+rows {
				t.Errorf("%s, later: %q, not %q", name, got, want+rows)
			}
		}
	})
}
