package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server"
	"github.com/rainsql/rainsql/server/commands"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// clusterFlags holds the flags of commands that connect to a cluster.
type clusterFlags struct {
	std     streams
	connect []string
	certs   string
	token   string
	wait    time.Duration
}

// registerConnection adds the flags that specify the cluster and the client's credentials.
func (f *clusterFlags) registerConnection(fl *pflag.FlagSet, connect string) {
	fl.StringSliceVar(&f.connect, "connect", nil, connect)
	fl.StringVar(&f.certs, "certs", "",
		"client certificate directory, or the CA's ca.pem if you use a token (default $RAINSQL_CERTS)")
	fl.StringVar(&f.token, "token", "",
		"authentication token (default $RAINSQL_TOKEN; the variable is safer, because ps shows flags)")
	fl.DurationVar(&f.wait, "wait", cmp.Or(f.wait, commands.DefaultWait), "how long to keep retrying")
}

// addClusterCommands adds every command in [commands.All] to root.
func addClusterCommands(root *cobra.Command, std streams) {
	parents := map[string]*cobra.Command{"": root}
	for name, short := range map[string]string{
		"job": "Show, cancel, pause, resume or drop a job", "task": "Kill a task of a running query",
		"token": "Create, list and revoke client tokens",
	} {
		parents[name] = &cobra.Command{
			Use: name, Short: short, Args: noArgs, RunE: func(cmd *cobra.Command, _ []string) error {
				return cmd.Help()
			},
		}
		root.AddCommand(parents[name])
	}
	for _, c := range commands.All() {
		f := &clusterFlags{std: std, wait: c.Wait}
		group, name, isGrouped := strings.Cut(c.Name, " ")
		if !isGrouped {
			group, name = "", c.Name
		}
		cmd := &cobra.Command{
			Use: strings.TrimSpace(name + " " + c.Args), Short: c.Short, Long: c.Long, Args: noArgs,
			ValidArgsFunction: f.completion(c.Name),
		}
		if c.MaxArgs > 0 {
			cmd.Args = argumentRange(c.MinArgs, c.MaxArgs)
		}
		f.registerConnection(cmd.Flags(),
			"connect to the cluster at these HOST:PORT addresses (default $RAINSQL_CONNECT, or 127.0.0.1:7400)")
		run := c.Bind(cmd.Flags())
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			return f.with(cmd.Context(), !c.IsStreamed, func(ctx context.Context, cl *client.Client) error {
				return run(ctx, f.admin(cl), args)
			})
		}
		parents[group].AddCommand(cmd)
	}
}

func (f *clusterFlags) admin(cl *client.Client) *admin.Admin {
	return &admin.Admin{Client: cl, Addrs: f.connect, Wait: f.wait, Out: f.std.printer()}
}

// with creates a cluster client and passes it to the given callback. If hasDeadline is set, --wait
// is the timeout for the whole call. Otherwise, --wait limits only how long each RPC is retried.
func (f *clusterFlags) with(
	ctx context.Context, hasDeadline bool, run func(context.Context, *client.Client) error,
) error {
	retryTimeout := f.wait
	if hasDeadline {
		retryTimeout = 0
	}
	c, err := f.client(retryTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if !hasDeadline {
		return f.explain(ctx, run(ctx, c))
	}
	waiting, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()
	defer f.showWaiting()()
	return f.explain(ctx, run(waiting, c))
}

// showWaiting prints a "waiting" message after one second, unless the returned function has been
// called by then. It prints the message only if standard error is a terminal.
func (f *clusterFlags) showWaiting() (done func()) {
	if !stdio.IsTerminal(f.std.err) {
		return func() {}
	}
	t := time.AfterFunc(time.Second, func() {
		fmt.Fprintf(f.std.err, "waiting for %s for up to %v (--wait)\n", strings.Join(f.connect, ", "), f.wait)
	})
	return func() { t.Stop() }
}

// explain converts a command's error to a user-facing error. It returns the cause of ctx if ctx was
// canceled, and adds a hint if the cluster requires TLS.
func (f *clusterFlags) explain(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && cause != nil {
		return cause
	}
	if err != nil && f.certs == "" && isTLSRequired(err) {
		return fmt.Errorf("%w\nthe cluster may require TLS; specify your certificate with --certs", err)
	}
	return err
}

// client returns a client for the cluster specified by the flags and the environment. The perCall
// argument limits how long each RPC is retried; if it is 0, retries continue until the RPC's
// context ends. The caller must close the client.
func (f *clusterFlags) client(perCall time.Duration) (*client.Client, error) {
	if f.wait <= 0 {
		return nil, usagef("--wait %v: must be greater than 0", f.wait)
	}
	for _, addr := range f.connect {
		if _, _, err := net.SplitHostPort(addr); err != nil {
			return nil, usagef("--connect %s: expected HOST:PORT", addr)
		}
	}
	or := func(value *string, name string) {
		if *value == "" {
			*value = os.Getenv(name)
		}
	}
	or(&f.certs, "RAINSQL_CERTS")
	or(&f.token, "RAINSQL_TOKEN")
	if len(f.connect) == 0 {
		f.connect = []string{"127.0.0.1:7400"}
		if env := os.Getenv("RAINSQL_CONNECT"); env != "" {
			f.connect = strings.Split(env, ",")
		}
	}
	cfg := client.Config{Addrs: f.connect, Token: f.token, RetryTimeout: perCall}
	if f.certs != "" {
		b, err := loadCerts(f.certs, f.token != "")
		if err != nil {
			return nil, err
		}
		cfg.Dialer.TLS = b.ClientTLS()
	} else if f.token != "" {
		return nil, usagef("a token requires TLS; specify the CA's ca.pem with --certs")
	}
	return client.New(cfg), nil
}

// usesCluster reports whether to use a cluster, for a command that can run either locally or on a
// cluster. Flags take precedence over the environment, so --data overrides RAINSQL_CONNECT.
func (f *clusterFlags) usesCluster(cmd *cobra.Command) (bool, error) {
	given := func(name string) bool { return cmd.Flags().Changed(name) }
	if given("connect") && given("data") {
		return false, usagef("--data (embedded store) and --connect (cluster) cannot be used together")
	}
	if given("connect") && len(f.connect) == 0 {
		return false, usagef("--connect: expected HOST:PORT")
	}
	if given("connect") || os.Getenv("RAINSQL_CONNECT") != "" && !given("data") {
		return true, nil
	}
	for _, name := range []string{"certs", "token", "wait"} {
		if given(name) {
			return false, usagef("--%s requires a cluster; specify one with --connect", name)
		}
	}
	return false, nil
}

// store connects to a cluster and opens its file store. The caller must close the store and then
// the client.
func (f *clusterFlags) store(ctx context.Context) (*client.Client, *files.ClusterStore, error) {
	cl, err := f.client(f.wait)
	if err != nil {
		return nil, nil, err
	}
	stopWaiting := f.showWaiting()
	err = cl.Discover(ctx)
	stopWaiting()
	if err != nil {
		cl.Close()
		return nil, nil, err
	}
	return cl, files.NewClusterStore(cl), nil
}

// connectEngine returns an engine whose queries run on the cluster.
func (f *clusterFlags) connectEngine(ctx context.Context) (*server.Connection, error) {
	cl, store, err := f.store(ctx)
	if err != nil {
		return nil, err
	}
	return server.Connect(ctx, f.admin(cl), store, engine.Config{})
}

// isTLSRequired reports whether err came from a plaintext connection to a server that requires TLS.
func isTLSRequired(err error) bool {
	return strings.Contains(err.Error(), "error reading server preface: EOF") //nolint:errortext // gRPC's error has no type
}

// loadCerts loads the certificate directory at path. In two cases it loads only the trusted CAs: if
// path is a file, or if trustOnly is set and the directory has no client or node certificate.
func loadCerts(path string, trustOnly bool) (*identity.Bundle, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return identity.TrustOnly(path)
	}
	_, err = os.Stat(filepath.Join(path, "client.pem"))
	_, err2 := os.Stat(filepath.Join(path, "node.pem"))
	if trustOnly && err != nil && err2 != nil {
		return identity.TrustOnly(filepath.Join(path, "ca.pem"))
	}
	return identity.Load(path, time.Now())
}
