package clusters

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
)

// wide writes a CSV file of a few megabytes and returns its contents.
func wide(t *testing.T, c *Cluster) []byte {
	t.Helper()
	var b bytes.Buffer
	b.WriteString("n,text\n")
	for i := range 20000 {
		fmt.Fprintf(&b, "%d,%s\n", i, strings.Repeat(string(rune('a'+i%26)), 150))
	}
	s := files.OpenStore(c.Client(0))
	defer s.Close()
	put(t, s, "wide.csv", b.Bytes())
	return b.Bytes()
}

// TestDisksFillUp checks that queries keep writing to other servers when one disk fills up. When
// all disks are full, a query must fail with a clear error and leave no output. Queries must
// succeed again once there is space.
func TestDisksFillUp(t *testing.T) {
	skipHours(t)
	five(t, func(t *testing.T, c *Cluster) {
		text := wide(t, c)
		s := files.OpenStore(c.Client(0))
		defer s.Close()
		c.slowScans(10 * time.Millisecond)
		query := "FROM 'wide.csv' TEE INTO 'parts/' (format = 'csv') INTO 'copy.csv'"
		full := func(most int) {
			for _, server := range c.Servers[1:most] {
				server.Disk().SetCapacity(server.Disk().Used() + 64<<10)
			}
		}
		ch := ask(t, c, 0, 6, query)
		time.Sleep(50 * time.Millisecond)
		full(3)
		(<-ch).want(t, "", "")
		if got := get(t, s, "copy.csv"); !bytes.Equal(got, text) {
			t.Errorf("a copy of %d bytes has %d, or others", len(text), len(got))
		}
		ch = ask(t, c, 0, 6, query)
		time.Sleep(50 * time.Millisecond)
		full(5)
		c.Servers[0].Disk().SetCapacity(c.Servers[0].Disk().Used() + 64<<10)
		began := time.Now()
		a := <-ch
		t.Log(a.err, time.Since(began))
		if a.err == nil || !strings.Contains(a.err.Error(), "no space for new blocks") {
			t.Error(a.err)
		}
		if got := get(t, s, "copy.csv"); !bytes.Equal(got, text) {
			t.Errorf("the copy from before has %d bytes, or others", len(got))
		}
		c.idle()
		for _, server := range c.Servers {
			server.Disk().SetCapacity(0)
		}
		(<-ask(t, c, 0, 6, query)).want(t, "", "")
		c.idle()
		c.WaitUntil("what came to nothing is on no disk", 4*time.Hour, func() bool { return c.strays() == 0 })
		if got := get(t, s, "copy.csv"); !bytes.Equal(got, text) {
			t.Errorf("a copy of %d bytes has %d, or others", len(text), len(got))
		}
		(<-ask(t, c, 0, 6, "FROM 'parts/*' AGGREGATE count(*) AS c, sum(n) AS s")).want(t, "c,s\n20000,199990000\n", "")
	})
}
