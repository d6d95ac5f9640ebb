// Streams is a command that runs the random queries of difftest as streams. It compares their
// output with the result of the bounded query after each batch of changes. It does not link DuckDB.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"runtime/pprof"
	"time"

	"github.com/rainsql/rainsql/expr/vec/recycle"
)

func main() {
	if err := start(); err != nil {
		fmt.Fprintln(os.Stderr, "streams:", err)
		os.Exit(1)
	}
}

func start() error {
	o := options{out: os.Stdout}
	flag.IntVar(&o.queries, "n", 1000, "number of queries to run")
	flag.Uint64Var(&o.seed, "seed", 0, "random seed; 0 means derive it from the clock")
	flag.IntVar(&o.first, "first", 0, "number of the first query; use it with -seed and -n 1 to replay a query")
	flag.IntVar(&o.maxDiffs, "max", 20, "stop after this many differences")
	flag.BoolVar(&o.brief, "brief", false, "do not shrink queries whose results differ")
	profile := flag.String("cpuprofile", "", "write a CPU profile to this file")
	flag.Parse()
	if o.seed == 0 {
		o.seed = uint64(time.Now().UnixNano())%1_000_000 + 1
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
	fmt.Println("seed", o.seed)
	recycle.OverwriteFreed = true
	debug.SetGCPercent(800) // there are many small queries, so collect garbage less often
	return run(o)
}
