package process

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// stacks counts the goroutines of all servers by call stack. Each key lists function names,
// innermost first.
func (c *Cluster) stacks(t *testing.T) map[string]int {
	t.Helper()
	all := map[string]int{}
	for _, s := range c.Servers {
		resp, err := http.Get("http://" + s.HTTPAddr() + "/debug/pprof/goroutine?debug=1")
		if err != nil {
			t.Fatal(s.Name, err)
		}
		text, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil {
			t.Fatal(s.Name, err)
		}
		_, groups, _ := strings.Cut(string(text), "\n") // skip the line with the total
		for group := range strings.SplitSeq(groups, "\n\n") {
			var n int
			if _, err := fmt.Sscanf(group, "%d @", &n); err != nil {
				continue
			}
			var stack strings.Builder
			for line := range strings.Lines(group) {
				// Each line has "#", the address, the function and offset, and the source location.
				if f := strings.Fields(line); len(f) >= 3 && f[0] == "#" {
					name, _, _ := strings.Cut(f[2], "+")
					stack.WriteString("    " + name + "\n")
				}
			}
			all[stack.String()] += n
		}
	}
	return all
}

// ofConnection matches the stacks of per-connection goroutines by their outermost function.
var ofConnection = regexp.MustCompile(`grpc/internal/transport\.(NewServerTransport|NewHTTP2Client|\(\*http2(Server|Client)\)\.(keepalive|reader)).*\n$|\(\*http2Server\)\.HandleStreams\n`)

// moreStacks describes the goroutines that were added since an earlier sample, or returns "" if
// there are only a few. It allows more growth for connection goroutines, because a client that
// loses a server discovers other servers and stays connected to them.
func moreStacks(before, now map[string]int) string {
	const few, some = 20, 100
	var more, connections int
	var grown []string
	for s, n := range now {
		switch n -= before[s]; {
		case ofConnection.MatchString(s):
			connections += n
		case n > 0:
			more += n
			grown = append(grown, s)
		}
	}
	if more <= few && connections <= some {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d goroutines more than before, and %d of connections:\n", more, connections)
	slices.Sort(grown)
	for _, s := range grown {
		fmt.Fprintf(&b, "%d (before %d)\n%s", now[s], before[s], s)
	}
	return b.String()
}
