package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs/ring"
)

// clusterFlags are the flags of commands that talk to a cluster.
type clusterFlags struct {
	std     streams
	connect []string
	certs   string
	token   string
	wait    time.Duration
	format  string
	role    string
	tasks   bool
	stages  bool
	drain   bool
	epochs  string
}

func (f *clusterFlags) register(cmd *cobra.Command, listing bool) {
	fl := cmd.Flags()
	f.registerConnection(fl, "HOST:PORT of one or more nodes (default $RAINSQL_CONNECT, or 127.0.0.1:7400)")
	if listing {
		fl.StringVar(&f.format, "format", "", "table, csv, json, … as for queries")
	}
}

// registerConnection adds the flags that name a cluster and identify the caller.
func (f *clusterFlags) registerConnection(fl *pflag.FlagSet, connect string) {
	fl.StringSliceVar(&f.connect, "connect", nil, connect)
	fl.StringVar(&f.certs, "certs", "", "folder of the client's certificate, or the CA's ca.pem if you use a token (default $RAINSQL_CERTS)")
	fl.StringVar(&f.token, "token", "", "client's token (default $RAINSQL_TOKEN, which process lists do not show)")
	fl.DurationVar(&f.wait, "wait", 10*time.Second, "how long to keep trying")
}

// clusterRun is the work of a command on a cluster.
type clusterRun func(f *clusterFlags, ctx context.Context, c *client.Client, args []string) error

// newClusterCommand is a command that talks to a cluster, with its flags.
func newClusterCommand(std streams, use, short string, args cobra.PositionalArgs, isListing bool, run clusterRun) (*cobra.Command, *clusterFlags) {
	f := &clusterFlags{std: std}
	cmd := &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) error {
		return f.with(cmd.Context(), func(ctx context.Context, c *client.Client) error { return run(f, ctx, c, args) })
	}}
	f.register(cmd, isListing)
	return cmd, f
}

// newClusterCommands are the commands that look at a cluster and change it.
func newClusterCommands(std streams) []*cobra.Command {
	make := func(use, short string, args cobra.PositionalArgs, isListing bool, run clusterRun) *cobra.Command {
		cmd, f := newClusterCommand(std, use, short, args, isListing, run)
		if use == "status" {
			cmd.Long = statusText
		}
		if strings.HasPrefix(use, "leave") {
			cmd.Long = "Remove a node for good, by its name or id prefix. Its folder can never be\nused again. Without NODE it is that of --connect, which must be one."
		}
		if strings.HasPrefix(use, "add") {
			cmd.Flags().StringVar(&f.role, "role", "read", "role of the token: read, write or admin")
		}
		return cmd
	}
	token := &cobra.Command{
		Use: "token", Short: "Create, list and revoke client tokens", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	token.AddCommand(
		make("add NAME", "Create a token and print it; it is shown only once", argumentRange(1, 1), false, (*clusterFlags).tokenAdd),
		make("ls", "List the tokens, without their secrets", noArgs, true, (*clusterFlags).tokenList),
		make("rm NAME", "Revoke a token", argumentRange(1, 1), false, (*clusterFlags).tokenRemove),
	)
	return []*cobra.Command{
		make("status", "Show whether a cluster is well, and what helps if not", noArgs, true, (*clusterFlags).status),
		make("nodes", "List the nodes with their state in the log and in gossip", noArgs, true, (*clusterFlags).nodes),
		make("suspects", "List nodes that are dead in gossip but not in the log", noArgs, true, (*clusterFlags).suspects),
		make("ring", "List each node's share of the file store's hash ring", noArgs, true, (*clusterFlags).ring),
		make("leave [NODE]", "Remove a node for good (default: that of --connect)", argumentRange(0, 1), false, (*clusterFlags).leave),
		token,
	}
}

// with connects, and gives up after the time that the user has.
func (f *clusterFlags) with(ctx context.Context, run func(context.Context, *client.Client) error) error {
	c, err := f.client(0)
	if err != nil {
		return err
	}
	defer c.Close()
	waiting, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()
	defer f.showWaiting()()
	return f.explain(ctx, run(waiting, c))
}

// showWaiting tells a user at a terminal what the command waits for, if that takes long. done ends it.
func (f *clusterFlags) showWaiting() (done func()) {
	if !isTerminal(f.std.err) {
		return func() {}
	}
	t := time.AfterFunc(time.Second, func() {
		fmt.Fprintf(f.std.err, "waiting for %s, for %v at most (--wait)\n", strings.Join(f.connect, ", "), f.wait)
	})
	return func() { t.Stop() }
}

// explain returns an error of a command in the words for a user.
func (f *clusterFlags) explain(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && cause != nil {
		return cause
	}
	if err != nil && f.certs == "" && isTLSRequired(err) {
		return fmt.Errorf("%w\nA cluster with certificates hangs up on those who show none: name yours with --certs", err)
	}
	return err
}

// client is a client of the cluster that the flags and the environment name. perCall bounds each of its calls; 0: nothing does but their
// contexts. The caller closes it.
func (f *clusterFlags) client(perCall time.Duration) (*client.Client, error) {
	if f.wait <= 0 {
		return nil, usagef("--wait %v: give it some time", f.wait)
	}
	for _, addr := range f.connect {
		if _, _, err := net.SplitHostPort(addr); err != nil {
			return nil, usagef("--connect %s: write HOST:PORT", addr)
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
		return nil, usagef("a token is sent over TLS only: name the authority's ca.pem with --certs")
	}
	return client.New(cfg), nil
}

// isClusterMeant tells whether a command that works with or without a cluster works with one. Flags count before the environment, --data before
// RAINSQL_CONNECT too.
func (f *clusterFlags) isClusterMeant(cmd *cobra.Command) (bool, error) {
	given := func(name string) bool { return cmd.Flags().Changed(name) }
	if given("connect") && given("data") {
		return false, usagef("--data is the embedded store, --connect a cluster's: give one of them")
	}
	if given("connect") && len(f.connect) == 0 {
		return false, usagef("--connect: write HOST:PORT")
	}
	if given("connect") || os.Getenv("RAINSQL_CONNECT") != "" && !given("data") {
		return true, nil
	}
	for _, name := range []string{"certs", "token", "wait"} {
		if given(name) {
			return false, usagef("--%s is for a cluster: name one with --connect", name)
		}
	}
	return false, nil
}

// store connects to a cluster and its files. The caller closes both, the files first.
func (f *clusterFlags) store(ctx context.Context) (*client.Client, *files.ClusterStore, error) {
	cl, err := f.client(f.wait)
	if err != nil {
		return nil, nil, err
	}
	told := f.showWaiting()
	err = cl.Discover(ctx)
	told()
	if err != nil {
		cl.Close()
		return nil, nil, f.explain(ctx, err)
	}
	return cl, files.NewClusterStore(cl), nil
}

// isTLSRequired recognises the error of a connection without TLS to a server that wants it.
func isTLSRequired(err error) bool {
	return strings.Contains(err.Error(), "error reading server preface: EOF")
}

// loadCerts reads a client's folder, or only the authorities to trust.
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

// propose has the cluster apply something, and gives a refusal as an error.
func propose(ctx context.Context, c *client.Client, e state.Entry) error {
	o, err := c.Propose(ctx, e)
	return errors.Join(err, o.Err)
}

func (f *clusterFlags) readNodes(ctx context.Context, c *client.Client) (resp *api.ReadResponse, stale, err error) {
	return f.read(ctx, c, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
}

// read asks for something of the state, for a listing. stale is why it is of one node's copy.
func (f *clusterFlags) read(ctx context.Context, c *client.Client, req *api.ReadRequest) (resp *api.ReadResponse, stale, err error) {
	brief, cancel := context.WithTimeout(ctx, f.wait/2)
	defer cancel()
	resp, err = c.Read(brief, req)
	if err == nil || errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrUnreachable) {
		return resp, nil, err
	}
	// Without a majority the copy of the node that answers is the best answer.
	req.Local = true
	resp, lerr := c.Read(ctx, req)
	if lerr != nil {
		return nil, nil, lerr
	}
	fmt.Fprintf(f.std.err, "What follows is the copy of one node, at entry %d of the log, and may be old.\n", resp.GetIndex())
	return resp, err, nil
}

// show shows a listing, even beside an error that names its missing part: the command has failed then.
func (f *clusterFlags) show(t listing.Table, err error) error {
	if len(t.Schema) == 0 {
		return err
	}
	return errors.Join(showListing(f.std, &f.format, t), err)
}

// nodes is `rainsql nodes`.
func (f *clusterFlags) nodes(ctx context.Context, c *client.Client, _ []string) error {
	return f.show(f.listNodes(ctx, c))
}

func (f *clusterFlags) listNodes(ctx context.Context, c *client.Client) (listing.Table, error) {
	resp, stale, err := f.readNodes(ctx, c)
	if err != nil {
		return listing.Table{}, err
	}
	t := listing.NewTextTable("name", "id", "state", "alive", "role")
	t.Column("incarnation", types.INT)
	for _, name := range []string{"addr", "gossip", "http"} {
		t.Column(name, types.STRING)
	}
	t.Column("since", types.TIMESTAMP)
	t.Column("work", types.STRING)
	t.Column("version", types.STRING)
	t.Column("zone", types.STRING)
	slices.SortStableFunc(resp.GetNodes(), func(a, b *api.NodeInfo) int { return cmp.Compare(a.GetName(), b.GetName()) })
	for _, n := range resp.GetNodes() {
		id := idText(n.GetId())
		role := "non-voter"
		switch {
		case n.GetStatus() == state.Evicted.String():
			role = ""
		case id == resp.GetLeader():
			role = "leader"
		case n.GetVoter():
			role = "voter"
		}
		alive := "no"
		if n.GetAlive() {
			alive = "yes"
		}
		t.Add(n.GetName(), id[:8], n.GetStatus(), alive, role, n.GetIncarnation(), n.GetAddr(), n.GetGossip(), n.GetHttp(), time.UnixMicro(n.GetSinceMicros()), workText(n), nullIfEmpty(n.GetVersion()), nullIfEmpty(n.GetZone()))
	}
	return t, stale
}

// workText tells whether a node gets work, and if not because of a cordon, which.
func workText(n *api.NodeInfo) string {
	switch {
	case n.GetStatus() != state.Active.String():
		return "no"
	case n.GetCordon() != "":
		return n.GetCordon()
	}
	return "yes"
}

func (f *clusterFlags) suspects(ctx context.Context, c *client.Client, _ []string) error {
	resp, err := c.Status(ctx)
	if err != nil {
		return err
	}
	t := listing.NewTextTable("name", "id", "seen_by")
	t.Column("since", types.TIMESTAMP)
	for _, s := range resp.GetSuspects() {
		var since any
		if s.GetSinceMicros() != 0 {
			since = time.UnixMicro(s.GetSinceMicros())
		}
		t.Add(s.GetName(), idText(s.GetId())[:8], resp.GetName(), since)
	}
	return showListing(f.std, &f.format, t)
}

func (f *clusterFlags) ring(ctx context.Context, c *client.Client, _ []string) error {
	return f.show(f.listRing(ctx, c))
}

func (f *clusterFlags) listRing(ctx context.Context, c *client.Client) (listing.Table, error) {
	resp, stale, err := f.readNodes(ctx, c)
	if err != nil {
		return listing.Table{}, err
	}
	var in [][16]byte
	for _, n := range resp.GetNodes() {
		if n.GetRing() {
			in = append(in, [16]byte(n.GetId()))
		}
	}
	shares := ring.NewRing(in).Shares()
	t := listing.NewTextTable("name", "id", "state")
	t.Column("positions", types.INT)
	t.Column("share", types.FLOAT)
	t.Column("epoch", types.INT)
	for _, n := range resp.GetNodes() {
		if n.GetRing() {
			t.Add(n.GetName(), idText(n.GetId())[:8], n.GetStatus(), ring.Positions, fmt.Sprintf("%.4f", shares[[16]byte(n.GetId())]), resp.GetEpoch())
		}
	}
	return t, stale
}

func (f *clusterFlags) leave(ctx context.Context, c *client.Client, args []string) error {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return err
	}
	var id state.ID
	if len(args) == 0 {
		if len(f.connect) > 1 { // any of them may answer
			return usagef("several nodes are named by --connect or $RAINSQL_CONNECT: write 'rainsql leave NODE'")
		}
		who, err := c.Status(ctx)
		if err != nil {
			return err
		}
		id = state.ID(who.GetId())
	} else if id, err = findNode(resp.GetNodes(), args[0], false); err != nil {
		return err
	}
	if err := propose(ctx, c, state.Entry{Kind: state.Leave, Node: id}); err != nil {
		return err
	}
	for _, n := range resp.GetNodes() { // its cordon would stay among the settings for good
		if state.ID(n.GetId()) == id && n.GetCordon() != "" {
			if err := propose(ctx, c, state.NoCordon.SettingEntry(id)); err != nil {
				return err
			}
		}
	}
	fmt.Fprintf(f.std.err, "node %s is leaving; its server ends by itself, if it runs\n", id.Short())
	return nil
}

// findNode finds the node that a name, or the beginning of an id, means. With living, it is the one that is not down, if several have the name.
func findNode(nodes []*api.NodeInfo, text string, living bool) (state.ID, error) {
	var live, down []state.ID
	gone := false
	for _, n := range nodes {
		if n.GetName() != text && (len(text) < 4 || !strings.HasPrefix(idText(n.GetId()), text)) {
			continue
		}
		switch n.GetStatus() {
		case state.Evicted.String():
			gone = true
		case state.Down.String():
			down = append(down, state.ID(n.GetId()))
		default:
			live = append(live, state.ID(n.GetId()))
		}
	}
	switch {
	case len(live) == 1 && (living || len(down) == 0):
		return live[0], nil
	case len(live) == 0 && len(down) == 1:
		return down[0], nil
	case len(live)+len(down) == 0 && gone:
		return state.ID{}, fmt.Errorf("%s has left already", text)
	case len(live)+len(down) == 0:
		return state.ID{}, fmt.Errorf("no node is called %q; 'rainsql nodes' lists them", text)
	}
	return state.ID{}, fmt.Errorf("several nodes are called %q; name one by its id, which 'rainsql nodes' tells", text)
}

func idText(b []byte) string {
	if len(b) != len(state.ID{}) {
		return state.ID{}.String()
	}
	return state.ID(b).String()
}

func (f *clusterFlags) tokenAdd(ctx context.Context, c *client.Client, args []string) error {
	if _, err := identity.ParseRole(f.role); err != nil {
		return usageError{err}
	}
	secret, hash := identity.NewToken()
	if err := propose(ctx, c, state.Entry{Kind: state.TokenAdd, Name: args[0], Value: f.role, Hash: hash}); err != nil {
		return err
	}
	keys, err := identity.NewScramKeys(secret)
	if e, ok := state.LoginKeys(args[0], keys.Encode(hash)); ok && err == nil {
		err = propose(ctx, c, e)
	}
	if err != nil { // it is a whole token
		fmt.Fprintf(f.std.err, "clients of PostgreSQL will send this token by TLS as it is: %v\n", err)
	}
	_, err = fmt.Fprintln(standardOut{f.std.out}, secret)
	return err
}

func (f *clusterFlags) tokenList(ctx context.Context, c *client.Client, _ []string) error {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Tokens{Tokens: &api.Nothing{}}})
	if err != nil {
		return err
	}
	t := listing.NewTextTable("name", "role")
	t.Column("made", types.TIMESTAMP)
	for _, k := range resp.GetTokens() {
		t.Add(k.GetName(), k.GetRole(), time.UnixMicro(k.GetMadeMicros()))
	}
	return showListing(f.std, &f.format, t)
}

func (f *clusterFlags) tokenRemove(ctx context.Context, c *client.Client, args []string) error {
	if err := propose(ctx, c, state.Entry{Kind: state.TokenRemove, Name: args[0]}); err != nil {
		return err
	}
	if e, ok := state.LoginKeys(args[0], ""); ok {
		return propose(ctx, c, e)
	}
	return nil
}
