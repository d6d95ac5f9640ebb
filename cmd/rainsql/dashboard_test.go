package main

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/server"
)

// TestDashboard checks that a server running a continuous job exports every metric and label that
// the Grafana dashboard uses.
func TestDashboard(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../deploy/grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			ID      int
			Type    string
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	addr := serversWith(t, t.TempDir(), func(c *node.Config) {
		c.ShipLogs, c.Streams = true, server.Config{}.NodeConfig().Streams
	}, "n1")[0]
	for _, query := range []string{
		"FROM range(3) INTO 'in.csv'", "CREATE JOB watched AS FROM 'in.csv' FOLLOW INTO 'out.csv'",
	} {
		if code, _, errs := invoke(t, "", "-c", query, "--connect", addr); code != 0 {
			t.Fatal(errs)
		}
	}
	var out string
	// wait for the job's first epoch to finish
	for began := time.Now(); !strings.Contains(out, "rainsql_stream_epoch"); time.Sleep(50 * time.Millisecond) {
		var code int
		var errs string
		if code, out, errs = invoke(t, "", "-c", "FROM system.metrics TRANSFORM name, label", "--connect",
			addr); code != 0 || time.Since(began) > time.Minute {
			t.Fatal(errs, out)
		}
	}
	labels := map[string]string{} // keyed by metric name
	for line := range strings.Lines(out) {
		name, label, _ := strings.Cut(strings.TrimSpace(line), ",")
		labels[name] = label
	}
	metric := regexp.MustCompile(`\b(?:rainsql|process|go)_\w+`)
	label := regexp.MustCompile(`by \((\w+)\)|\{(\w+)(?:=|!=|=~)|\{\{(\w+)\}\}`)
	asked, ids := 0, map[int]bool{}
	for _, p := range board.Panels {
		if ids[p.ID] {
			t.Errorf("%s: two panels are number %d", p.Title, p.ID)
		}
		ids[p.ID] = true
		if p.Type != "row" && len(p.Targets) == 0 {
			t.Errorf("%s asks for nothing", p.Title)
		}
		for _, target := range p.Targets {
			names := metric.FindAllString(target.Expr, -1)
			if len(names) != 1 {
				t.Fatalf("%s: %s asks for %q", p.Title, target.Expr, names)
			}
			has, given := labels[names[0]]
			if !given {
				t.Errorf("%s: no server gives %s", p.Title, names[0])
			}
			for _, found := range label.FindAllStringSubmatch(target.Expr+target.LegendFormat, -1) {
				// The instance label is not exported by the server; Prometheus adds it.
				if name := found[1] + found[2] + found[3]; name != has && name != "instance" {
					t.Errorf("%s: %s has no label %s", p.Title, names[0], name)
				}
			}
			asked++
		}
	}
	if asked < 20 {
		t.Errorf("the dashboard asks for %d things", asked)
	}
}
