// Difftest runs random queries in rainsql, as both RQL and SQL, and in DuckDB, and reports any
// differences. It needs a C compiler because DuckDB is linked in.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/pprof"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/test/difftest/both"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "difftest:", err)
		os.Exit(1)
	}
}

func run() (err error) {
	n := flag.Int("n", 2000, "number of queries to run; 0 means run until -duration elapses")
	seed := flag.Uint64("seed", 0, "random seed; 0 means derive it from the clock")
	duration := flag.Duration("duration", 0, "maximum run time; 0 means no limit")
	features := flag.String("features", "",
		"comma-separated optional language features to use; empty means all that rainsql supports")
	replay := flag.String("replay", "",
		"rerun the query with this ID from a report: SEED:WORLD:QUERY or sql:SEED:WORLD:QUERY")
	all := flag.Bool("all", false, "run each query in every configuration instead of two")
	maxDiffs := flag.Int("max", 20, "stop after this many distinct differences")
	strict := flag.Bool("strict", false, "treat coverage gaps as an error; always on for 50,000 queries or more")
	without := flag.String("without", "",
		"comma-separated functions to exclude, for known differences that are not fixed yet")
	pass := flag.String("pass", "", "comma-separated IDs (SEED:WORLD:QUERY) of queries whose differences to ignore")
	brief := flag.Bool("brief", false, "do not shrink queries whose results differ")
	sqlText := flag.String("sql", "", "run this query in DuckDB and print the result")
	profile := flag.String("cpuprofile", "", "write a CPU profile to this file")
	workers := flag.Int("workers", 2, "number of queries to run concurrently")
	trace := flag.Bool("trace", false, "print each SQL query to standard error before running it")
	rqlText := flag.String("rql", "", "run this query in rainsql and print the result")
	store := flag.String("store", "", "write queries and their results to `file` as a test for package logictest")
	calls := flag.Int("calls", 0, "with -store, write this many calls of each function instead of queries")
	servers := flag.Int("cluster", 0, "also run each query on a cluster with this many servers")
	flag.Parse()
	if *sqlText != "" || *rqlText != "" {
		return both.Try(os.Stdout, *sqlText, *rqlText)
	}
	if *seed == 0 {
		*seed = uint64(time.Now().UnixNano())%1_000_000 + 1
	}
	if *profile != "" {
		f, err := os.Create(*profile)
		if err != nil {
			return err
		}
		defer f.Close() //nolint:errcheck // only a profile
		if err := pprof.StartCPUProfile(f); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	if *store != "" {
		if *store, err = filepath.Abs(*store); err != nil {
			return err
		}
	}
	folder, err := os.MkdirTemp("", "difftest")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder) //nolint:errcheck // temporary
	if err := os.Chdir(folder); err != nil {
		return err
	}
	if *replay != "" {
		return again(*replay, split(*without))
	}
	if *store != "" && *calls > 0 {
		return both.StoreCalls(*store, *seed, *calls)
	}
	if *store != "" {
		return both.Store(*store, *seed, *n)
	}
	fmt.Println("seed", *seed)
	recycle.OverwriteFreed = true
	debug.SetGCPercent(400) // there are many small queries, so collect garbage less often
	o := both.Options{Queries: *n, Duration: *duration, Seed: *seed, All: *all, MaxDiffs: *maxDiffs, Out: os.Stdout}
	o.Features, o.Without, o.Pass, o.Brief = split(*features), split(*without), split(*pass), *brief
	o.Workers = *workers
	if *trace {
		o.Trace = os.Stderr
	}
	if *servers > 0 {
		if o.Cluster, err = both.StartCluster(filepath.Join(folder, "servers"), *servers); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, o.Cluster.Close()) }()
	}
	res, err := both.Run(o)
	if err != nil {
		return err
	}
	res.Print(os.Stdout)
	if len(res.Reports) > 0 {
		return fmt.Errorf("%d differences", len(res.Reports))
	}
	if len(res.Holes) > 0 && (*strict || *n >= 50_000) {
		return fmt.Errorf("%d coverage gaps", len(res.Holes))
	}
	return nil
}

func split(list string) []string {
	if list == "" {
		return nil
	}
	return strings.Split(list, ",")
}

// again replays the query with the given ID.
func again(id string, without []string) error {
	id, alone := strings.CutPrefix(id, "sql:")
	var nums [3]uint64
	for i, p := range strings.SplitN(id, ":", 3) {
		var err error
		if nums[i], err = strconv.ParseUint(p, 10, 64); err != nil {
			return fmt.Errorf("-replay: expected SEED:WORLD:QUERY, got %q", id)
		}
	}
	if alone {
		return both.ReplaySelect(os.Stdout, nums[0], int(nums[1]), int(nums[2]))
	}
	return both.Replay(os.Stdout, nums[0], int(nums[1]), int(nums[2]), without)
}
