package process

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pelletier/go-toml/v2"
	"go.yaml.in/yaml/v3"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/internal/race"
)

// deployed returns the contents of a file in the deploy directory.
func deployed(t *testing.T, name string) string {
	t.Helper()
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	text, err := os.ReadFile(filepath.Join("../../../deploy", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestCompose runs the commands in the Compose file as plain processes. They must form a cluster
// and exit within the grace period after SIGTERM.
func TestCompose(t *testing.T) {
	t.Parallel()
	var file struct {
		Services map[string]struct {
			Command, Volumes, Ports []string
			Grace                   string `yaml:"stop_grace_period"`
		}
		Volumes map[string]any
	}
	if err := yaml.Unmarshal([]byte(deployed(t, "compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	grace, err := time.ParseDuration(file.Services["n1"].Grace)
	if err != nil || len(file.Services) != 3 {
		t.Fatal(err, file)
	}
	c := &Cluster{t: t, bin: program(t), dir: t.TempDir()}
	t.Cleanup(c.close)
	for i := range len(file.Services) {
		c.add(i)
	}
	for _, s := range c.Servers {
		service := file.Services[s.Name]
		if _, ok := file.Volumes[s.Name]; !ok || len(service.Volumes) != 1 || service.Volumes[0] != s.Name+":/data" {
			t.Errorf("%s has no volume of its own: %v", s.Name, service.Volumes)
		}
		s.args = nil
		for i, arg := range service.Command {
			switch {
			case arg == "/data":
				arg = s.Dir
			case arg == "0.0.0.0:7400":
				arg = s.addr
			case i > 0 && service.Command[i-1] != "--name": // replace container host names with addresses
				for _, other := range c.Servers {
					arg = regexp.MustCompile(`^`+other.Name+`\b`).ReplaceAllString(arg,
						strings.TrimSuffix(other.addr, ":7400"))
				}
			}
			s.args = append(s.args, arg)
		}
		s.Start()
	}
	c.WaitReady()
	for _, s := range c.Servers {
		s.Terminate()
		if err := s.Wait(grace); err != nil {
			t.Error(s.Name, err)
		}
	}
}

// TestUnit runs the command of the systemd unit with all of the commented-out settings in
// server.toml enabled. It also verifies the unit with systemd-analyze if that is installed.
func TestUnit(t *testing.T) {
	t.Parallel()
	unit := deployed(t, "rainsql.service")
	value := func(key string) string {
		t.Helper()
		m := regexp.MustCompile(`(?m)^` + key + `=(.*)$`).FindStringSubmatch(unit)
		if m == nil {
			t.Fatalf("the unit has no %s", key)
		}
		return m[1]
	}
	dir := t.TempDir()
	command := strings.Fields(value("ExecStart"))
	if tool, err := exec.LookPath("systemd-analyze"); err == nil {
		copied := filepath.Join(dir, "rainsql.service")
		if err := os.WriteFile(copied, []byte(strings.ReplaceAll(unit, command[0], program(t))), 0o644); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.CommandContext(t.Context(), tool, "verify", "--man=no", copied).
			CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("%v\n%s", err, out)
		}
	}

	example := map[string]any{}
	if err := toml.Unmarshal(regexp.MustCompile(`(?m)^#(\S+ = )`).ReplaceAll([]byte(deployed(t, "server.toml")),
		[]byte("$1")), &example); err != nil || len(example) < 8 {
		t.Fatal(err, example)
	}
	ca := filepath.Join(dir, "ca")
	for _, err := range []error{identity.CreateCA(ca), identity.IssueNode(ca, filepath.Join(dir, "certs"), "n1", nil)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	c := &Cluster{t: t, bin: program(t), dir: dir}
	t.Cleanup(c.close)
	c.add(0)
	s := c.Servers[0]
	host, _, err := net.SplitHostPort(s.addr)
	if err != nil {
		t.Fatal(err)
	}
	example["name"], example["listen"], example["advertise"], example["certs"] = "n1", s.addr, host,
		filepath.Join(dir, "certs")
	delete(example, "join") // the first server has no join address
	settings, err := toml.Marshal(example)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "server.toml"), settings, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.args = nil
	for _, arg := range command[1:] {
		arg = strings.Replace(arg, "/etc/rainsql/", dir+"/", 1)
		s.args = append(s.args, strings.Replace(arg, "/var/lib/"+value("StateDirectory"), s.Dir, 1))
	}
	s.Start()
	c.WaitUntil("it is ready", time.Minute, func() string {
		resp, err := http.Get("http://" + s.HTTPAddr() + "/readyz")
		if err != nil {
			return err.Error()
		}
		defer func() { _ = resp.Body.Close() }()
		if resp.StatusCode != http.StatusOK {
			return fmt.Sprint(resp.StatusCode)
		}
		return ""
	})
	patience, err := time.ParseDuration(value("TimeoutStopSec") + "s")
	if err != nil {
		t.Fatal(err)
	}
	s.Terminate()
	if err := s.Wait(patience); err != nil {
		t.Error(err)
	}
}
