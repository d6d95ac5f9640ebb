package clusters

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs"
)

// TestFoldersAtOnce runs queries that commit to the same directory concurrently. In append mode,
// the files of every query must be present. In replace mode, only one query's files may remain.
func TestFoldersAtOnce(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		s := files.OpenStore(c.Client(2))
		defer s.Close()
		put(t, s, "into/before.csv", []byte("n,word\n0,x\n"))
		c.slowScans(50 * time.Millisecond)
		at := func(mode string) (list []<-chan answer) {
			for i := range 4 {
				list = append(list,
					ask(t, c, i%3, 2+i, "FROM 'numbers.csv' INTO 'into/' (format = 'csv', mode = '"+mode+"')"))
			}
			return list
		}
		count := "FROM 'into/*.csv' AGGREGATE count(*) AS c"
		for _, ch := range at("append") {
			(<-ch).want(t, "", "")
		}
		(<-ask(t, c, 0, 3, count)).want(t, fmt.Sprintf("c\n%d\n", 4*numbersRows+1), "")
		for _, ch := range at("replace") {
			(<-ch).want(t, "", "")
		}
		(<-ask(t, c, 0, 3, count)).want(t, fmt.Sprintf("c\n%d\n", numbersRows), "")
		list, err := s.List(t.Context(), "into/**")
		if err != nil || slices.ContainsFunc(list, func(i sdfs.FileInfo) bool { return i.Name == "into/before.csv" }) {
			t.Error(list, err)
		}
		c.idle()
		c.WaitUntil("what was replaced is on no disk", 3*time.Hour, func() bool { return c.strays() == 0 })
	})
}
