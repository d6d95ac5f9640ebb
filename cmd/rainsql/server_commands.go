package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/session"
)

// clusterCommands are the commands that /cluster/COMMAND runs, with the role that each needs. Those
// that need more than read change something, and are sent with POST.
var clusterCommands = map[string]identity.Role{
	"status": identity.Read, "nodes": identity.Read, "ring": identity.Read, "suspects": identity.Read, "jobs": identity.Read,
	"job/show": identity.Read, "tasks": identity.Read, "grep": identity.Read, "logs": identity.Read, "settings": identity.Read,
	"job/cancel": identity.Write, "job/pause": identity.Write, "job/resume": identity.Write, "job/drop": identity.Write,
	"drain": identity.Admin, "cordon": identity.Admin, "uncordon": identity.Admin, "lead": identity.Admin, "leave": identity.Admin,
	"set": identity.Admin, "task/kill": identity.Admin,
}

// ownFlags are given by the server, and by no request.
var ownFlags = []string{"connect", "certs", "token", "data", "wait", "progress", "help"}

// serveCommand runs a command of the cluster with the token of a request. Its parameters are the flags of the command, and arg for each argument.
func (d *queryDoor) serveCommand(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("command")
	required, known := clusterCommands[name]
	if name == "settings" && r.URL.Query().Has("arg") {
		required = identity.Admin // with arguments it is the same as set
	}
	caller := session.CallerOf(r.Context())
	role, _ := identity.ParseRole(caller.Role) // None allows nothing
	switch {
	case !known:
		return httpapi.Refuse(http.StatusNotFound, "no command %q: there are status, nodes, jobs, job/show, tasks, grep, logs and others of 'rainsql --help'", name)
	case required > identity.Read && r.Method != http.MethodPost:
		w.Header().Set("Allow", http.MethodPost)
		return httpapi.Refuse(http.StatusMethodNotAllowed, "%s changes the cluster: send it with POST", name)
	case !role.Allows(required):
		return fmt.Errorf("%w: this needs the role %s, and %s has %s", session.ErrDenied, required, caller.Name, role)
	}
	args := strings.Split(strings.Replace(name, "settings", "set", 1), "/")
	args = append(args, "--connect="+d.node.Load().Addr(), "--wait="+httpQueryWait.String())
	if !d.IsLocalOnly() {
		args = append(args, "--token="+caller.Token, "--certs="+filepath.Join(d.flags.certs, "ca.pem"))
	}
	var words []string
	for flag, values := range r.URL.Query() {
		for _, value := range values {
			switch {
			case flag == "arg":
				words = append(words, value)
			case slices.Contains(ownFlags, flag) || len(flag) < 2 || strings.HasPrefix(flag, "-"):
				return httpapi.Refuse(http.StatusBadRequest, "%q is not for requests", flag)
			default:
				args = append(args, "--"+flag+"="+value)
			}
		}
	}
	return runCommand(w, r, append(append(args, "--"), words...))
}

// describeSession tells a client which server it asks, and who it is there.
func (d *queryDoor) describeSession(w http.ResponseWriter, r *http.Request) error {
	who := session.CallerOf(r.Context())
	return httpapi.WriteJSON(w, sessionInfo{
		Cluster: true, Server: d.node.Load().Name(), User: who.Name, Role: who.Role,
		Version: thisBuild().version,
	})
}

// sessionInfo is what GET /session answers.
type sessionInfo struct {
	Cluster bool   `json:"cluster"`
	Server  string `json:"server,omitempty"`
	User    string `json:"user"`
	Role    string `json:"role"` // read, write or admin
	Version string `json:"version"`
}

// runCommand runs a command line of this program, and sends what it prints.
func runCommand(w http.ResponseWriter, r *http.Request, args []string) error {
	read, write, err := os.Pipe()
	if err != nil {
		return err
	}
	defer read.Close() //nolint:errcheck // it has been read, or its reader is gone
	said, say, err := os.Pipe()
	if err != nil {
		return errors.Join(err, write.Close())
	}
	defer said.Close() //nolint:errcheck // as above
	messages := make(chan string, 1)
	go func() {
		text, _ := io.ReadAll(io.LimitReader(said, maxMessages))
		_, _ = io.Copy(io.Discard, said)
		messages <- strings.TrimSpace(string(text))
	}()
	ended := make(chan error, 1)
	go func() {
		cmd := newRoot(&commonFlags{std: streams{in: read, out: write, err: say}})
		cmd.SetArgs(args)
		cmd.SetOut(write)
		cmd.SetErr(say)
		err := cmd.ExecuteContext(r.Context())
		ended <- errors.Join(err, write.Close(), say.Close())
	}()
	header := w.Header()
	header.Set("Content-Type", "text/plain; charset=utf-8")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-store")
	sent, part := false, make([]byte, 32<<10)
	for {
		n, err := read.Read(part)
		if n > 0 {
			sent = true
			err = errors.Join(err, httpapi.SendPart(w, part[:n]))
		}
		if err != nil {
			break
		}
	}
	_ = read.Close() // if the client is gone, the command ends at its next line
	err, text := <-ended, <-messages
	switch {
	case errors.Is(err, errNoMatch), errors.Is(err, errDamaged), err == nil: // what was sent says all: that no line fits, or what is not well
		return nil
	case sent:
		panic(http.ErrAbortHandler)
	case errors.As(err, &usageError{}):
		return httpapi.Refuse(http.StatusBadRequest, "%v", err)
	case text != "":
		return fmt.Errorf("%s: %w", text, err)
	}
	return explainDenial(r.Context(), err)
}

// maxMessages bounds the messages of a command.
const maxMessages = 64 << 10
