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

// serverFlags are the flags of `rainsql server`.
type serverFlags struct {
	std   streams
	data  *string
	cfg   node.Config
	file  string
	certs string
	// certsFrom is the source of certs: clients read RAINSQL_CERTS, too.
	certsFrom string
	level     string
	quiet     bool
	minFree   int64 // MB
	repair    int64 // MB a second
	programs  bool

	memory, queryMemory string // sizes

	secrets     string   // a file
	allowPlaces []string // how addresses begin
	external    *places.ExternalClients

	keepLogs   []string
	logBacklog string // a size

	onStarted func(*server.Server) // lets tests find the ports and routes; may be nil
}

func newServer(c *commonFlags) *cobra.Command {
	return (&serverFlags{std: c.std, data: &c.data}).command()
}

func (f *serverFlags) command() *cobra.Command {
	cmd := &cobra.Command{
		Use: "server --data DIR", Short: "Run a node of a cluster", Args: noArgs,
		Long: `A node keeps all its data in the folder --data. Start the first node without
--join, the others with the address of a running one. When restarted on its
folder, a node finds its cluster by itself.

Every flag but --config can also be given in the environment, as RAINSQL_ and
its name in capitals with '_' for '-', or in the TOML file that --config names,
by its name; flags override the environment, which overrides the file.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.readOptions(cmd.Flags()); err != nil {
				return err
			}
			return f.run(cmd.Context())
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&f.cfg.Listen, "listen", "127.0.0.1:7400", "HOST:PORT for clients and other nodes")
	fl.StringVar(&f.cfg.GossipListen, "gossip-listen", "", "HOST:PORT for gossip, UDP and TCP (default --listen's port + 1)")
	fl.StringVar(&f.cfg.HTTPListen, "http-listen", "", "HOST:PORT for queries over HTTP, PostgreSQL and Flight SQL, the console, health checks and metrics (default --listen's port + 2)")
	fl.StringVar(&f.cfg.Advertise, "advertise", "", "HOST or HOST:PORT where others reach it, if not --listen")
	fl.StringVar(&f.cfg.GossipAdvertise, "gossip-advertise", "", "like --advertise, for gossip")
	fl.StringSliceVar(&f.cfg.Join, "join", nil, "HOST:PORT of nodes of the cluster to join; default: start a new cluster")
	fl.BoolVar(&f.cfg.Recover, "recover", false, "go on alone with what this node has, once a majority of the cluster is lost for good")
	fl.StringVar(&f.cfg.Name, "name", "", "name of the node (default the certificate's, or the host's)")
	fl.IntVar(&f.cfg.Voters, "voters", 5, "maximum number of voters: 1, 3 or 5")
	fl.IntVar(&f.cfg.Replicas, "replicas", 3, "copies of each block; only the first node of a new cluster sets this")
	fl.StringVar(&f.cfg.Zone, "zone", "", "rack, room or building of the node; copies of a block go to different zones")
	fl.Int64Var(&f.minFree, "min-free-mb", 256, "free disk space in MB below which no new blocks are taken")
	fl.Int64Var(&f.repair, "repair-mb", 128, "limit in MB/s for fetching blocks the node lacks")
	fl.IntVar(&f.cfg.Slots, "slots", 0, "query tasks that the node runs at once; 0: four per core")
	fl.StringVar(&f.memory, "memory", "", "memory limit for the server process, such as 8GB (default 80% of the machine's or container's)")
	fl.StringVar(&f.queryMemory, "query-memory", "", "memory limit for one query on the node; SET memory_limit can lower it (default --memory / 4)")
	fl.DurationVar(&f.cfg.QueryTime, "query-time", 0, "time limit for one query, such as 1h; SET time_limit can lower it; not for continuous jobs (default no limit)")
	fl.StringArrayVar(&f.cfg.Logs, "watch-logs", nil, "files that 'rainsql grep' searches here, such as '/var/log/app/*.log*'; may be repeated (default the node's own log)")
	fl.BoolVar(&f.cfg.ShipLogs, "ship-logs", false, "copy the node's log and the --watch-logs files to the store; query them as system.logs")
	fl.StringArrayVar(&f.keepLogs, "keep-logs", nil, "age and size limits of shipped logs: [PATTERN=]AGE,SIZE; may be repeated (default 30d,10GB for each pattern)")
	fl.StringVar(&f.logBacklog, "log-backlog", "1GB", "maximum size of removed log files kept until shipped")
	fl.BoolVar(&f.programs, "allow-exec", false, "let queries run external programs on the node (TRANSFORM USING EXEC)")
	fl.StringSliceVar(&f.allowPlaces, "allow-places", nil, "beginnings of the web and S3 addresses that queries may read, such as https://*.example.org,s3://logs (default all but the node's own machine)")
	fl.StringVar(&f.secrets, "secrets", "", "file of lines NAME=VALUE with what queries need for them, such as AWS_ACCESS_KEY_ID; read when the node starts")
	fl.BoolVar(&f.cfg.PrivateFiles, "allow-private-files", false, "without certificates, let 'fs multiappend' read files that are not world-readable")
	fl.StringVar(&f.cfg.Profile, "profile", "lan", "speed of failure detection: lan, or local for one machine")
	fl.DurationVar(&f.cfg.DownAfter, "down-after", 5*time.Second, "time from dead in gossip to down in the log")
	fl.DurationVar(&f.cfg.EvictAfter, "evict-after", 10*time.Minute, "time from down to permanent removal; negative: never")
	fl.DurationVar(&f.cfg.Drain, "drain", 30*time.Second, "how long a stopping node waits for open requests")
	fl.StringVar(&f.certs, "certs", "", "folder of the node's certificate, made by 'rainsql cert node' (default certs in --data, if it is there)")
	fl.BoolVar(&f.cfg.PublicMetrics, "public-metrics", false, "serve /metrics without a token")
	fl.BoolVar(&f.cfg.Insecure, "insecure", false, "listen beyond loopback without certificates")
	fl.StringVar(&f.level, "log-level", "info", "lowest level logged: debug, info, warn or error; 'rainsql set log_level' changes it for all nodes")
	fl.BoolVar(&f.quiet, "quiet", false, "log to the file in --data only, not to standard error too")
	fl.StringVar(&f.file, "config", "", "TOML file with any of these")
	return cmd
}

// readOptions takes the options without a flag from the environment and the file.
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
		errs = append(errs, usagef("%s: there is no setting %q; 'rainsql server --help' lists them", f.file, name))
	}
	if len(errs) > 0 {
		return errs[0]
	}
	return nil
}

// configValueText formats a value of the configuration file as a flag has it.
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
		return usagef("a server keeps what it knows in a folder: name it with --data")
	}
	level, err := zapcore.ParseLevel(f.level)
	if err != nil {
		return usagef("unknown --log-level %q: use debug, info, warn or error", f.level)
	}
	if f.cfg.Replicas < 1 {
		return usagef("--replicas %d: at least one copy of a block is kept", f.cfg.Replicas)
	}
	if f.minFree < 0 || f.repair <= 0 {
		return usagef("--min-free-mb %d, --repair-mb %d: they are numbers of megabytes, the second at least 1", f.minFree, f.repair)
	}
	if f.cfg.Slots < 0 {
		return usagef("--slots %d: a node takes one task at least; 0 is four times its cores", f.cfg.Slots)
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
		if there := filepath.Join(f.cfg.Dir, "certs"); isFolder(there) {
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
			return fmt.Errorf("%s (of %s) is the folder of a client; a server needs one of 'rainsql cert node'", f.certs, f.certsFrom)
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
		os.Exit(exitFailed) // no wait for work under way: the disk may hang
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

// limitMemory reads the memory flags. By default one query gets a quarter, since four run at a time.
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

// logExit tells why the process ends. It waits for nothing long: the log may be on the disk that hangs, and
// standard error may not be read.
func logExit(to io.Writer, logger *zap.Logger, cause error) {
	var words sync.WaitGroup
	words.Go(func() { fmt.Fprintf(to, "rainsql: the node cannot go on: %v\n", cause) })
	words.Go(func() {
		logger.Error("the node cannot go on", zap.Error(cause))
		_ = logger.Sync() // an error has nowhere to go
	})
	said := make(chan struct{})
	go func() {
		defer close(said)
		words.Wait()
	}()
	select {
	case <-said:
	case <-time.After(500 * time.Millisecond):
	}
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
