package clusters

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/sdfs"
)

// everyThird returns the rows of numbers.csv that thirdQuery selects.
func everyThird(s *strings.Builder) string {
	s.WriteString("n,word\n")
	for i := 0; i < numbersRows; i += 3 {
		fmt.Fprintf(s, "%d,w%d\n", i, i%7)
	}
	return s.String()
}

const thirdQuery = "FROM 'numbers.csv' FILTER n % 3 = 0 TEE INTO 'parts/' (format = 'csv') INTO 'third.csv'"

// thirds verifies the files written by thirdQuery.
func thirds(t *testing.T, s *sdfs.Store) {
	t.Helper()
	var want strings.Builder
	if got := string(get(t, s, "third.csv")); got != everyThird(&want) {
		t.Errorf("third.csv has %d bytes, or others: %.100q", len(got), got)
	}
	lines := strings.Split(want.String(), "\n")
	var have []string
	list, err := s.List(t.Context(), "parts/*")
	if err != nil || len(list) == 0 {
		t.Fatal(list, err)
	}
	for _, info := range list {
		_, rows, _ := strings.Cut(string(get(t, s, info.Name)), "\n")
		have = append(have, strings.Split(strings.TrimSuffix(rows, "\n"), "\n")...)
	}
	slices.Sort(have)
	want.Reset()
	rows := lines[1 : len(lines)-1]
	slices.Sort(rows)
	if !slices.Equal(have, rows) {
		t.Errorf("the parts have %d rows, or others than the %d", len(have), len(rows))
	}
}

// TestSinks has tasks on three servers write an ordered file and a directory of parts in one atomic
// commit. The replaced files and their blocks must be deleted.
func TestSinks(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		s := files.OpenStore(c.Client(1))
		defer s.Close()
		put(t, s, "parts/of/before", random(1, 1<<20))
		for _, gateway := range []int{0, 2} {
			(<-ask(t, c, gateway, 6, thirdQuery)).want(t, "", "")
			thirds(t, s)
		}
		info, err := s.Stat(t.Context(), "third.csv")
		if err != nil || info.Blocks > 26 {
			t.Errorf("%d blocks, %v", info.Blocks, err)
		}
		if list, err := s.List(t.Context(), "parts/**"); err != nil || len(list) > 6 ||
			slices.ContainsFunc(list, func(i sdfs.FileInfo) bool { return i.Name == "parts/of/before" }) {
			t.Error(list, err)
		}
		(<-ask(t, c, 1, 6,
			"FROM 'third.csv' FILTER n = 0 INTO 'third.csv' (mode = 'append'); FROM 'third.csv' AGGREGATE count(*) AS c, sum(n) AS s")).want(t, "c,s\n6668,66663333\n", "")
		(<-ask(t, c, 1, 6, "FROM 'third.csv' FILTER n < 9 TRANSFORM n INTO 'parts/' (mode = 'error')")).want(t, "",
			"parts/: directory is not empty")
		(<-ask(t, c, 1, 6,
			"FROM 'numbers.csv' TEE INTO 'never.csv' TRANSFORM 1 // (n - 15000) AS n INTO 'parts/'")).want(t, "", "division by zero")
		if _, err := s.Stat(t.Context(), "never.csv"); err == nil {
			t.Error("a file of a query that failed")
		}
		c.idle()
		took := c.WaitUntil("what was replaced or given up is on no disk", 10*time.Minute,
			func() bool { return c.strays() == 0 })
		t.Logf("gone after %v", took)
	})
}

// TestSinksOfTwoAttempts checks that output from a failed attempt does not leak into the output of
// the next attempt.
func TestSinksOfTwoAttempts(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		s := files.OpenStore(c.Client(2))
		defer s.Close()
		c.slowScans(700 * time.Millisecond)
		ch := ask(t, c, 0, 6, thirdQuery)
		cl := c.Client(2)
		id := c.until(cl, "running")[0].GetId()
		time.Sleep(time.Second)
		resp := call(t, cl, func(ctx context.Context, s api.JobsClient) (*api.KillResponse, error) {
			return s.Kill(ctx, &api.KillRequest{Job: id, Stage: 0, Task: 1})
		})
		if resp.GetRefusal() != "" {
			t.Fatal(resp)
		}
		(<-ch).want(t, "", "")
		if j := c.until(cl, "done")[0]; j.GetAttempts() != 2 || j.GetRows() != 2*(numbersRows+2)/3 {
			t.Errorf("%v", j)
		}
		thirds(t, s)
		c.idle()
		c.WaitUntil("what the first attempt wrote is on no disk", 3*time.Hour, func() bool { return c.strays() == 0 })
	})
}

// TestSinksLoseServer makes a server fail at various points while all servers are writing. The
// output file must contain every row exactly once and in order, and the output directory must also
// contain every row exactly once. A frozen server must not add rows when it resumes, and the blocks
// of failed attempts must eventually be deleted.
func TestSinksLoseServer(t *testing.T) {
	for name, tc := range map[string]struct {
		victim     func(c *Cluster) int // the gateway is server 0
		hurt, heal func(c *Cluster, s *Server)
	}{
		"worker killed":  {notLeader(1, 2), killed, started},
		"worker frozen":  {notLeader(1, 2), frozen, thawed},
		"gateway killed": {func(*Cluster) int { return 0 }, killed, started},
		"gateway frozen": {func(*Cluster) int { return 0 }, frozen, thawed},
		"gateway out of its client's reach": {func(*Cluster) int { return 0 }, func(c *Cluster, s *Server) {
			c.Net.Block(c.outside, s.Host)
			c.Net.Block(s.Host, c.outside)
		}, healed},
		"leader killed": {func(c *Cluster) int { return c.indexOf(c.Leader()) }, killed, started},
	} {
		t.Run(name, func(t *testing.T) {
			three(t, func(t *testing.T, c *Cluster) {
				numbers(t, c)
				s := files.OpenStore(c.Client())
				defer s.Close()
				c.slowScans(50 * time.Millisecond)
				var log strings.Builder
				log.WriteString("n,word\n")
				_, rows, _ := strings.Cut(everyThird(&strings.Builder{}), "\n")
				moments := []time.Duration{150, 280, 340}
				if race.Enabled {
					moments = moments[1:2]
				}
				for _, wait := range moments {
					h := newRows()
					close(h.gate)
					done := asking(c, c.Client(0, 1, 2), t.Context(),
						"FROM 'numbers.csv' FILTER n % 3 = 0 TEE INTO 'parts/' (format = 'csv') TEE INTO 'log.csv' (mode = 'append') INTO 'third.csv'", h)
					c.WaitUntil("it runs", time.Minute, func() bool {
						j, ok := latest(c)
						return ok && j.Status == state.Running
					})
					time.Sleep(wait * time.Millisecond)
					victim := c.Servers[tc.victim(c)]
					tc.hurt(c, victim)
					if err := <-done; err != nil {
						t.Fatal(err)
					}
					tc.heal(c, victim)
					c.WaitReady()
					j, _ := latest(c)
					t.Logf("hurt after %d ms: %d attempts", wait, j.Attempts)
					log.WriteString(rows)
					thirds(t, s)
					if got := string(get(t, s, "log.csv")); got != log.String() {
						t.Fatalf("hurt after %d ms: log.csv has %d bytes, want %d", wait, len(got), log.Len())
					}
				}
				c.idle()
				if race.Enabled {
					return // hours of heartbeats are too slow with the race detector
				}
				c.WaitUntil("what attempts left is on no disk", 4*time.Hour, func() bool {
					return c.Leader() != nil && c.strays() == 0
				})
			})
		})
	}
}

// latest returns the most recently submitted job that any server knows about.
func latest(c *Cluster) (last *state.Job, ok bool) {
	for _, s := range c.Servers {
		n := s.Node()
		if n == nil {
			continue
		}
		for j := range n.Coordinator().State().Jobs() {
			if last == nil || j.ID >= last.ID {
				last, ok = j, true
			}
		}
	}
	return last, ok
}
