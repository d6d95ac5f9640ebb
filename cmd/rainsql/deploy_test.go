package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/server"
)

// TestDeployedMetrics checks that a server exports every metric named in the deploy directory. The
// server has a certificate, runs a continuous job and ships its logs.
func TestDeployedMetrics(t *testing.T) {
	files, err := filepath.Glob("../../deploy/*.*")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	named := map[string]string{} // maps each metric to a file that names it
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`\b(?:rainsql|process|go)_\w+`).FindAllString(string(text), -1) {
			named[name] = path
		}
	}
	if len(named) < 20 {
		t.Errorf("only %v", named)
	}
	t.Chdir(t.TempDir())
	certs := makeCerts(t)
	addr := serversWith(t, t.TempDir(), func(c *node.Config) {
		c.Certs, c.ShipLogs, c.Streams = certs, true, server.Config{}.NodeConfig().Streams
	}, "n1")[0]
	ask := func(query string) string {
		t.Helper()
		code, out, errs := invoke(t, "", "-c", query, "--connect", addr, "--certs", "certs/boss")
		if code != 0 {
			t.Fatal(errs)
		}
		return strings.TrimSpace(out)
	}
	ask("FROM range(3) INTO 'in.csv'")
	if code, _, errs := invoke(t, "", "backup", "saved", "--connect", addr, "--certs", "certs/boss"); code != 0 {
		t.Fatal(errs)
	}
	ask("CREATE JOB watched AS FROM 'in.csv' FOLLOW INTO 'out.csv'")
	page := "http://" + strings.TrimPrefix(ask("FROM system.nodes TRANSFORM http"), "http\n") + "/metrics"
	_, token, _ := invoke(t, "", "token", "add", "prometheus", "--role", "read", "--connect", addr,
		"--certs", "certs/boss")
	page = strings.Replace(page, "//", "//prometheus:"+strings.TrimSpace(token)+"@", 1)
	var lacks []string
	// wait for the job's first epoch to finish
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		resp, err := http.Get(page)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		lacks = nil
		for name, path := range named {
			if !regexp.MustCompile(`(?m)^` + name + `[ {]`).Match(text) {
				lacks = append(lacks, name+" of "+path)
			}
		}
		if len(lacks) == 0 {
			return
		}
	}
	t.Errorf("no server gives %s", strings.Join(lacks, ", "))
}

// TestDeployedSettings checks that the server accepts server.toml, both as shipped and with its
// commented-out settings enabled.
func TestDeployedSettings(t *testing.T) {
	text, err := os.ReadFile("../../deploy/server.toml")
	if err != nil {
		t.Fatal(err)
	}
	setting := regexp.MustCompile(`(?m)^#(\S+ = )`)
	if n := len(setting.FindAll(text, -1)); n < 8 {
		t.Errorf("only %d settings", n)
	}
	path := filepath.Join(t.TempDir(), "server.toml")
	for _, settings := range []string{string(text), setting.ReplaceAllString(string(text), "$1")} {
		if err := os.WriteFile(path, []byte(settings), 0o600); err != nil {
			t.Fatal(err)
		}
		// The server parses the file and then exits because of the invalid --slots flag.
		if code, _, errs := invoke(t, "", "server", "--data", t.TempDir(), "--config", path, "--slots",
			"-1"); code != exitUsage || !strings.HasPrefix(errs, "rainsql: --slots -1: ") {
			t.Errorf("%d, %s", code, errs)
		}
	}
}

// TestAlerts parses the alert rules as Prometheus would. Expressions are checked only for balanced
// brackets.
func TestAlerts(t *testing.T) {
	text, err := os.ReadFile("../../deploy/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rules struct {
		Groups []struct {
			Name  string
			Rules []struct {
				Alert, Expr         string
				For                 string
				Labels, Annotations map[string]string
			}
		}
	}
	read := yaml.NewDecoder(strings.NewReader(string(text)))
	read.KnownFields(true)
	if err := read.Decode(&rules); err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, r := range rules.Groups[0].Rules {
		_, err := time.ParseDuration(r.For)
		if r.Alert == "" || names[r.Alert] || r.For != "" && err != nil || r.Labels["severity"] == "" ||
			r.Annotations["summary"] == "" || r.Annotations["description"] == "" {
			t.Errorf("%+v", r)
		}
		names[r.Alert] = true
		for _, pair := range []string{"()", "[]", "{}"} {
			if strings.Count(r.Expr, pair[:1]) != strings.Count(r.Expr, pair[1:]) {
				t.Errorf("%s: %s", r.Alert, r.Expr)
			}
		}
	}
	if len(names) < 10 {
		t.Error(names)
	}
}
