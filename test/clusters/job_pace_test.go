package clusters

import (
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// few is a result handler that returns ErrEnough after the first batch.
type few struct{ *rows }

func (f few) Rows(types.Schema) (connect.Sink, error) { return f, nil }

func (f few) Write(cols []arrow.Array, n int) error {
	_ = f.rows.Write(cols, n) // never fails
	return connect.ErrEnough
}

// TestEnoughRows checks that a query stops as soon as its client has enough rows, without waiting
// for the next batch.
func TestEnoughRows(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		c.slowScans(time.Minute)
		h := few{newOpenRows()}
		done := asking(c, c.Client(1), t.Context(), "FROM 'numbers.csv' FILTER n = 0", h)
		<-h.seen
		began := time.Now()
		if err := <-done; err != nil || h.n != 1 || time.Since(began) > time.Second {
			t.Errorf("after %v: %d rows, %v", time.Since(began), h.n, err)
		}
		c.idle()
	})
}

// TestSlowOpen checks that the other servers wait for a server that is slow to open a query's
// files.
func TestSlowOpen(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		for i, s := range c.Servers {
			s.SlowOpen(time.Minute)
			(<-ask(t, c, 0, 12, sumQuery)).want(t, sumAnswer, "")
			if j := last(t, c.Client(0)); j.GetAttempts() != 1 {
				t.Errorf("server %d is slow: %v", i, j)
			}
			s.SlowOpen(0)
		}
	})
}

// TestEnoughBeforeFault checks that a bad row fails a query only if the query needs to read that
// far, regardless of which server encounters the row.
func TestEnoughBeforeFault(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client(0))
		defer s.Close()
		put(t, s, "bad.csv", []byte("n,k\n"+strings.Repeat("1,2\n", 5000)+"1,x\n"+strings.Repeat("1,2\n", 20000)))
		for range 10 {
			(<-ask(t, c, 0, 12, "FROM 'bad.csv' (columns = (n INT, k INT)) LIMIT 2")).want(t, "n,k\n1,2\n1,2\n", "")
		}
		(<-ask(t, c, 0, 12, "FROM 'bad.csv' (columns = (n INT, k INT)) LIMIT 20000 INTO 'x.csv'")).want(t, "",
			"bad.csv:5002: ")
	})
}
