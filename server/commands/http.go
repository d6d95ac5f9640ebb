package commands

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/session"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// Route is the pattern that Handler serves.
const Route = "/cluster/{command...}"

// maxNoticeBytes limits the size of the notices included in an error response.
const maxNoticeBytes = 64 << 10

// ByPath returns the commands that are served over HTTP, keyed by their path under /cluster/.
func ByPath() map[string]Command {
	served := map[string]Command{}
	for _, c := range All() {
		if c.Role != identity.None {
			served[strings.ReplaceAll(c.Name, " ", "/")] = c
		}
	}
	settings := served["set"] // without arguments, the "set" command only lists the settings
	settings.Role = identity.Read
	served["settings"] = settings
	return served
}

// Handler returns a handler that runs the command named by an authenticated request and responds
// with its output. Query parameters are the command's flags, and each parameter named "arg" is an
// argument. The connect function must return a new client that uses the given token.
func Handler(connect func(token string) *admin.Admin) func(http.ResponseWriter, *http.Request) error {
	served := ByPath()
	return func(w http.ResponseWriter, r *http.Request) error {
		name, params := r.PathValue("command"), r.URL.Query()
		if name == "settings" && params.Has("arg") {
			name = "set"
		}
		c, known := served[name]
		caller := session.CallerOf(r.Context())
		role, _ := identity.ParseRole(caller.Role) // on error, the role is None, which allows nothing
		switch {
		case !known:
			return httpapi.Refuse(http.StatusNotFound,
				"unknown command %q: use status, nodes, jobs, job/show, tasks, grep, logs or another cluster command "+
					"from 'rainsql --help'", name)
		case c.Role > identity.Read && r.Method != http.MethodPost:
			w.Header().Set("Allow", http.MethodPost)
			return httpapi.Refuse(http.StatusMethodNotAllowed, "%s modifies the cluster; use POST", name)
		case !role.Allows(c.Role):
			return fmt.Errorf("%w: this command requires the %s role, but %s has the %s role",
				session.ErrDenied, c.Role, caller.Name, role)
		}
		run, err := c.bindParams(params)
		if err != nil {
			return err
		}
		a := connect(caller.Token)
		defer a.Client.Close()
		ctx := r.Context()
		if !c.IsStreamed {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, a.Wait)
			defer cancel()
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		body, notices := &responseBody{w: w}, &noticeBuffer{}
		a.Out = stdio.Printer{Out: body, Err: notices}
		switch err := run(ctx, a, params["arg"]); {
		case err == nil, errors.Is(err, admin.ErrNoMatch), errors.Is(err, admin.ErrProblems):
			// The response body already describes the outcome.
			return nil
		case body.isStarted:
			panic(http.ErrAbortHandler)
		case len(notices.text) > 0:
			return fmt.Errorf("%s: %w", bytes.TrimSpace(notices.text), err)
		default:
			return err
		}
	}
}

// bindParams validates a request's parameters and sets the command's flags from them.
func (c Command) bindParams(params url.Values) (Action, error) {
	fl := pflag.NewFlagSet(c.Name, pflag.ContinueOnError)
	run := c.Bind(fl)
	for name, values := range params {
		for _, value := range values {
			switch {
			case name == "arg":
				continue
			case slices.Contains([]string{"connect", "certs", "token", "data", "wait", "progress", "help"}, name):
				return nil, errkind.Usage.Errorf("%q is not allowed in HTTP requests", name)
			case fl.Lookup(name) == nil:
				return nil, errkind.Usage.Errorf("unknown flag: --%s", name)
			}
			if err := fl.Set(name, value); err != nil {
				return nil, errkind.Usage.Wrap(err)
			}
		}
	}
	if n := len(params["arg"]); n < c.MinArgs || n > c.MaxArgs {
		return nil, errkind.Usage.Errorf("%s takes %s; pass each argument as an arg=VALUE parameter",
			c.Name, cmp.Or(c.Args, "no arguments"))
	}
	return run, nil
}

// responseBody flushes after each write so that logs --follow is delivered line by line.
type responseBody struct {
	w         http.ResponseWriter
	isStarted bool
}

func (b *responseBody) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	b.isStarted = true
	if err := httpapi.SendPart(b.w, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// noticeBuffer keeps the first maxNoticeBytes bytes written to it.
type noticeBuffer struct{ text []byte }

func (b *noticeBuffer) Write(p []byte) (int, error) {
	b.text = append(b.text, p[:min(len(p), maxNoticeBytes-len(b.text))]...)
	return len(p), nil
}
