package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pelletier/go-toml/v2"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/logging"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/governor"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/processors"
	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/server"
)

// serverFlags holds the flags of `rainsql server`.
type serverFlags struct {
	std   streams
	data  *string
	cfg   node.Config
	file  string
	certs string
	// certsFrom records which flag or variable set the certs field, for use in error messages.
	// Clients also read RAINSQL_CERTS, so that variable may point to a client certificate by
	// mistake.
	certsFrom string
	level     string
	quiet     bool
	minFree   int64 // in MB
	repair    int64 // in MB/s
	programs  bool

	memory, queryMemory string // sizes, such as "8GB"

	secrets     string   // path of the secrets file
	allowPlaces []string // allowed URL prefixes
	external    *places.ExternalClients

	keepLogs   []string
	logBacklog string // size, such as "1GB"

	onStarted func(*server.Server) // lets tests find the ports and routes; may be nil
}

func newServer(c *commonFlags) *cobra.Command {
	return (&serverFlags{std: c.std, data: &c.data}).command()
}

func (f *serverFlags) command() *cobra.Command {
	cmd := &cobra.Command{
		Use: "server --data DIR", Short: "Run a cluster node", Args: noArgs,
		Long: `Run a cluster node that stores all of its data in the --data directory. Start
the first node without --join, and start the others with --join set to the
address of a running node. A node restarted with the same directory rejoins
its cluster automatically.

Every flag except --config can also be set in the TOML file given by --config,
using the flag name as the key, or in an environment variable: RAINSQL_
followed by the flag name in uppercase, with '_' for '-'. Flags override the
environment, which overrides the file.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.readOptions(cmd.Flags()); err != nil {
				return err
			}
			return f.run(cmd.Context())
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&f.cfg.Listen, "listen", "127.0.0.1:7400", "HOST:PORT for clients and other nodes")
	fl.StringVar(&f.cfg.GossipListen, "gossip-listen", "",
		"HOST:PORT for gossip, UDP and TCP (default --listen's port + 1)")
	fl.StringVar(&f.cfg.HTTPListen, "http-listen", "",
		"HOST:PORT for HTTP (queries, console, health checks, metrics), PostgreSQL and Flight SQL (default "+
			"--listen's port + 2)")
	fl.StringVar(&f.cfg.Advertise, "advertise", "",
		"HOST or HOST:PORT that clients and other nodes use to reach this node, if different from --listen")
	fl.StringVar(&f.cfg.GossipAdvertise, "gossip-advertise", "", "like --advertise, but for gossip")
	fl.StringSliceVar(&f.cfg.Join, "join", nil,
		"join the cluster at these HOST:PORT addresses (default: start a new cluster)")
	fl.BoolVar(&f.cfg.Recover, "recover", false,
		"recover from a permanent loss of quorum by restarting this node as a single-node cluster")
	fl.StringVar(&f.cfg.Name, "name", "", "node name (default: the name in the certificate, or the host name)")
	fl.IntVar(&f.cfg.Voters, "voters", 5, "maximum number of Raft voters: 1, 3 or 5")
	fl.IntVar(&f.cfg.Replicas, "replicas", 3,
		"number of replicas of each block; used only by the first node of a new cluster")
	fl.StringVar(&f.cfg.Zone, "zone", "",
		"failure domain of the node, such as a rack or building; replicas of a block are placed in different zones")
	fl.Int64Var(&f.minFree, "min-free-mb", 256, "stop accepting new blocks when free disk space is below this many MB")
	fl.Int64Var(&f.repair, "repair-mb", 128, "rate limit in MB/s for fetching missing blocks")
	fl.IntVar(&f.cfg.Slots, "slots", 0, "maximum number of concurrent query tasks on this node (default four per core)")
	fl.StringVar(&f.memory, "memory", "",
		"memory limit for the server process, such as 8GB (default 80% of machine or container memory)")
	fl.StringVar(&f.queryMemory, "query-memory", "",
		"memory limit per query on this node; SET memory_limit can lower it (default --memory / 4)")
	fl.DurationVar(&f.cfg.QueryTime, "query-time", 0,
		"time limit per query, such as 1h; SET time_limit can lower it; does not apply to continuous jobs "+
			"(default no limit)")
	fl.StringArrayVar(&f.cfg.Logs, "watch-logs", nil,
		"log files on this node for 'rainsql grep' to search, such as '/var/log/app/*.log*'; "+
			"may be repeated (default the node's own log)")
	fl.BoolVar(&f.cfg.ShipLogs, "ship-logs", false,
		"copy the node's log and the --watch-logs files to the store, where they can be queried as system.logs")
	fl.StringArrayVar(&f.keepLogs, "keep-logs", nil,
		"retention limits for shipped logs, as [PATTERN=]AGE,SIZE; may be repeated (default 30d,10GB per pattern)")
	fl.StringVar(&f.logBacklog, "log-backlog", "1GB",
		"maximum disk space for deleted log files that have not been shipped yet")
	fl.BoolVar(&f.programs, "allow-exec", false,
		"allow queries to run external programs on this node (TRANSFORM USING EXEC)")
	fl.StringSliceVar(&f.allowPlaces, "allow-places", nil,
		"URL prefixes that queries may access, such as https://*.example.org, s3://logs or kafka://broker:9092 "+
			"(default any remote host)")
	fl.StringVar(&f.secrets, "secrets", "",
		"file of NAME=VALUE credentials for remote storage, such as AWS_ACCESS_KEY_ID; read at startup")
	fl.BoolVar(&f.cfg.PrivateFiles, "allow-private-files", false,
		"allow 'fs multiappend' to read files that are not world-readable on a cluster without certificates")
	fl.StringVar(&f.cfg.Profile, "profile", "lan",
		"failure detection timing: lan, or local for a cluster on one machine")
	fl.DurationVar(&f.cfg.DownAfter, "down-after", 5*time.Second,
		"how long a node must be unreachable before it is marked down")
	fl.DurationVar(&f.cfg.EvictAfter, "evict-after", 10*time.Minute,
		"how long a node can be down before it is permanently removed; negative means never")
	fl.DurationVar(&f.cfg.Drain, "drain", 30*time.Second, "how long to wait for active requests during shutdown")
	fl.StringVar(&f.certs, "certs", "",
		"node certificate directory, created by 'rainsql cert node' (default certs in the --data directory, "+
			"if it exists)")
	fl.BoolVar(&f.cfg.PublicMetrics, "public-metrics", false, "serve /metrics without authentication")
	fl.BoolVar(&f.cfg.Insecure, "insecure", false, "allow listening on non-loopback addresses without certificates")
	fl.StringVar(&f.level, "log-level", "info",
		"minimum log level: debug, info, warn or error; 'rainsql set log_level' changes it on all nodes")
	fl.BoolVar(&f.quiet, "quiet", false, "log only to the file in the --data directory, not to standard error")
	fl.StringVar(&f.file, "config", "", "TOML configuration file that can set any of these flags")
	return cmd
}

// readOptions reads the environment and the configuration file, and uses them to set the flags that
// were not given on the command line.
func (f *serverFlags) readOptions(fl *pflag.FlagSet) error {
	inFile := map[string]any{}
	if f.file != "" {
		text, err := os.ReadFile(f.file)
		if err != nil {
			return err
		}
		if err := toml.Unmarshal(text, &inFile); err != nil {
			return usagef("%s: %v", f.file, err)
		}
	}
	var errs []error
	set := func(flag *pflag.Flag, value, where string) {
		if err := fl.Set(flag.Name, value); err != nil {
			errs = append(errs, usagef("%s: %s: %v", where, flag.Name, err))
		}
	}
	fl.VisitAll(func(flag *pflag.Flag) {
		value, ok := inFile[flag.Name]
		delete(inFile, flag.Name)
		env := "RAINSQL_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		if flag.Changed || flag.Name == "config" || flag.Name == "help" {
			return
		}
		where := f.file
		text, found := os.LookupEnv(env)
		if found {
			where = env
		} else if text = configValueText(value); !ok {
			return
		}
		if list, ok := value.([]any); ok && !found && flag.Value.Type() == "stringArray" {
			for _, one := range list {
				set(flag, fmt.Sprint(one), where)
			}
			return
		}
		set(flag, text, where)
		if flag.Name == "certs" {
			f.certsFrom = where
		}
	})
	for name := range inFile {
		errs = append(errs, usagef("%s: unknown setting %q; run 'rainsql server --help' for a list", f.file, name))
	}
	if len(errs) > 0 {
		return errs[0]
	}
	return nil
}

// configValueText formats a value from the configuration file as a flag argument.
func configValueText(v any) string {
	list, ok := v.([]any)
	if !ok {
		return fmt.Sprint(v)
	}
	var parts []string
	for _, p := range list {
		parts = append(parts, fmt.Sprint(p))
	}
	return strings.Join(parts, ",")
}

func (f *serverFlags) run(ctx context.Context) (err error) {
	if *f.data == "" {
		return usagef("a server requires a data directory; specify one with --data")
	}
	level, err := zapcore.ParseLevel(f.level)
	if err != nil {
		return usagef("unknown --log-level %q: use debug, info, warn or error", f.level)
	}
	if f.cfg.Replicas < 1 {
		return usagef("--replicas %d: must be at least 1", f.cfg.Replicas)
	}
	if f.minFree < 0 || f.repair <= 0 {
		return usagef("--min-free-mb %d, --repair-mb %d: --min-free-mb must not be negative, "+
			"and --repair-mb must be at least 1", f.minFree, f.repair)
	}
	if f.cfg.Slots < 0 {
		return usagef("--slots %d: must be at least 1, or 0 for four per core", f.cfg.Slots)
	}
	if err := f.limitMemory(); err != nil {
		return err
	}
	f.cfg.Governor = governor.Start(f.cfg.Memory)
	defer f.cfg.Governor.Close()
	if err := f.limitLogs(); err != nil {
		return err
	}
	if err := f.limitPlaces(); err != nil {
		return err
	}
	f.cfg.MinFreeBytes, f.cfg.RepairBytes = max(1, f.minFree<<20), f.repair<<20
	f.cfg.Dir, f.cfg.Version = *f.data, thisBuild().version
	f.cfg.Join = slices.DeleteFunc(f.cfg.Join, func(s string) bool { return s == "" })
	if f.certs == "" {
		if there := filepath.Join(f.cfg.Dir, "certs"); isDir(there) {
			f.certs = there
		}
	}
	if f.certs != "" {
		if f.certsFrom == "" {
			f.certsFrom = "--certs"
		}
		if f.cfg.Certs, err = identity.Load(f.certs, time.Now()); err != nil {
			return err
		}
		if f.cfg.Certs.Peer().Role != identity.Node {
			return fmt.Errorf("%s (from %s) contains a client certificate; create a node certificate with 'rainsql "+
				"cert node'", f.certs, f.certsFrom)
		}
		if f.cfg.Name == "" {
			f.cfg.Name = f.cfg.Certs.Peer().Name
		}
	}
	terminal := f.std.err
	if f.quiet {
		terminal = nil
	}
	lowest := zap.NewAtomicLevelAt(level)
	f.cfg.LogLevel = &lowest
	logger, audit, file, err := logging.OpenLog(filepath.Join(f.cfg.Dir, "logs"), lowest, terminal)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	f.cfg.Logger, f.cfg.Audit = logger, audit
	f.cfg.OnFatal = func(err error) {
		logExit(f.std.err, logger, err)
		os.Exit(exitFailed) // skip graceful shutdown, since the disk may be hung
	}
	processors.AddThreads()
	n, err := server.Start(server.Config{Node: f.cfg, AllowPrograms: f.programs, External: f.external})
	var wrong *node.ConfigError
	if errors.As(err, &wrong) {
		return errkind.Usage.Wrap(err)
	}
	if err != nil {
		return err
	}
	if f.onStarted != nil {
		f.onStarted(n)
	}
	var ended error
	select {
	case <-ctx.Done():
		logger.Info("stopping")
	case ended = <-n.Ended():
	}
	stopping, cancel := context.WithTimeout(context.Background(), f.cfg.Drain+5*time.Second)
	defer cancel()
	return errors.Join(ended, n.Stop(stopping))
}

// limitMemory parses the memory flags. By default, each query gets a quarter of the memory, since
// four queries run at a time.
func (f *serverFlags) limitMemory() (err error) {
	if f.cfg.Memory, err = parseMemoryFlag("memory", f.memory, engine.MachineMemory()); err != nil {
		return err
	}
	f.cfg.QueryMemory, err = parseMemoryFlag("query-memory", f.queryMemory, f.cfg.Memory/server.SlotsPerCore)
	return err
}

func parseMemoryFlag(flag, text string, byDefault int64) (int64, error) {
	if text == "" {
		return byDefault, nil
	}
	n, err := setting.ParseSize(text)
	if err == nil && n == 0 {
		err = errors.New("must be greater than 0")
	}
	if err != nil {
		return 0, usagef("--%s: %v", flag, err)
	}
	return n, nil
}

// logExit reports a fatal error to the log and to the given writer. It waits only briefly, because
// the log may be on a hung disk and standard error may have no reader.
func logExit(to io.Writer, logger *zap.Logger, cause error) {
	var writers sync.WaitGroup
	writers.Go(func() { fmt.Fprintf(to, "rainsql: the node cannot continue: %v\n", cause) })
	writers.Go(func() {
		logger.Error("the node cannot continue", zap.Error(cause))
		_ = logger.Sync() // there is nowhere to report an error
	})
	done := make(chan struct{})
	go func() {
		defer close(done)
		writers.Wait()
	}()
	select {
	case <-done:
	case <-time.After(500 * time.Millisecond):
	}
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
