// Command clients measures the latency and throughput of a local three-server cluster under many
// concurrent users. Each user is a separate process with its own session.
package main

import (
	"bufio"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

var (
	binary  = flag.String("bin", "bin/rainsql", "path of the rainsql binary to measure")
	users   = flag.Int("users", 50, "number of concurrent sessions")
	seconds = flag.Int("seconds", 10, "duration of each measurement in seconds")
	rate    = flag.Int("rate", 150, "total small queries per second across all users; 0 means no rate limit")
	only    = flag.String("only", "", "run only the measurements whose name contains this string")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() (err error) {
	c, err := startCluster(*binary, 3)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	if err := c.fill(); err != nil {
		return err
	}
	sessions, err := c.openSessions(*users)
	if err != nil {
		return err
	}
	defer func() {
		for _, s := range sessions {
			err = errors.Join(err, s.close())
		}
	}()
	measure(askers(sessions), smallQuery, 0, 2*time.Second) // warm up all sessions
	fmt.Printf("%-44s %9s %9s %9s %9s %17s\n", "", "queries/s", "median", "99th", "longest", "server/client ms")
	by := func(list []asker, name string, next func(*rand.Rand) query, rate int) {
		if !strings.Contains(name, *only) {
			return
		}
		span := time.Duration(*seconds) * time.Second
		before := [2]time.Duration{processorTime(c.servers), processorTime(commands(sessions))}
		took := measure(list, next, rate, span)
		report(name, took, span, processorTime(c.servers)-before[0], processorTime(commands(sessions))-before[1])
	}
	run := func(name string, next func(*rand.Rand) query, rate int) { by(askers(sessions), name, next, rate) }
	run("small queries, no rate limit", smallQuery, 0)
	run(fmt.Sprintf("small queries, %d per second", *rate), smallQuery, *rate)
	run("trivial and repeated queries", trivialQuery, 0)
	postgres, err := c.openPostgres(*users)
	if err != nil {
		return err
	}
	for _, endpoint := range []struct {
		name string
		list []asker
	}{{"HTTP", c.openHTTP(*users)}, {"PostgreSQL", postgres}} {
		measure(endpoint.list, smallQuery, 0, 2*time.Second)
		by(endpoint.list, fmt.Sprintf("%s: small, %d per second", endpoint.name, *rate), smallQuery, *rate)
		by(endpoint.list, endpoint.name+": trivial and repeated", trivialQuery, 0)
	}
	const beside = "small, with 10 long and 5 stalled queries"
	if !strings.Contains(beside, *only) {
		return nil
	}
	busy, err := c.startLongQueries(10, 5)
	if err != nil {
		return err
	}
	run(beside, smallQuery, *rate)
	return busy.stop()
}

// A query is a statement and the number of rows that it is expected to return.
type query struct {
	text string
	rows int
}

// smallQuery returns a typical interactive query, which selects one day, one key, or the most
// recent rows.
func smallQuery(rnd *rand.Rand) query {
	switch rnd.IntN(3) {
	case 0:
		day := time.Date(2026, 1, 1+rnd.IntN(28), 0, 0, 0, 0, time.UTC)
		return query{
			fmt.Sprintf("FROM 'events.parquet' FILTER at >= '%s' AND at < '%s' AGGREGATE count(*) AS n, avg(ms) AS ms;",
				day.Format(time.DateOnly), day.AddDate(0, 0, 1).Format(time.DateOnly)), 1,
		}
	case 1:
		return query{
			fmt.Sprintf("FROM 'events.parquet' FILTER key = %d AGGREGATE count(*) AS n;", rnd.IntN(eventKeys)), 1,
		}
	}
	return query{"FROM 'events.parquet' SORT at DESC LIMIT 100;", 100}
}

// trivialQuery returns either a query that reads no data or a query that a dashboard would run
// repeatedly.
func trivialQuery(rnd *rand.Rand) query {
	if rnd.IntN(2) == 0 {
		return query{fmt.Sprintf("TRANSFORM %d AS a;", rnd.IntN(1000)), 1}
	}
	return query{fmt.Sprintf("FROM 'events.parquet' FILTER key = %d AGGREGATE count(*) AS n;", rnd.IntN(10)), 1}
}

// measure runs queries on all sessions for the given duration and returns the latency of each
// query. If rate is positive, latency is measured from the scheduled start time, even if the query
// starts late.
func measure(sessions []asker, next func(*rand.Rand) query, rate int, span time.Duration) []time.Duration {
	var mu sync.Mutex
	var all []time.Duration
	var work sync.WaitGroup
	began := time.Now()
	for i, s := range sessions {
		work.Go(func() {
			rnd := rand.New(rand.NewPCG(uint64(i), 1))
			var own []time.Duration
			for n := 0; ; n++ {
				due := time.Now()
				if rate > 0 {
					due = began.Add(time.Duration(i+n*len(sessions)) * time.Second / time.Duration(rate))
					time.Sleep(time.Until(due))
				}
				if max(due.Sub(began), time.Since(began)) >= span {
					break
				}
				if err := s.ask(next(rnd)); err != nil {
					fmt.Fprintln(os.Stderr, err)
					break
				}
				own = append(own, time.Since(due))
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, own...)
		})
	}
	work.Wait()
	return all
}

// report prints the latency percentiles and the CPU time per query. CPU time is mostly unaffected
// by other load on the machine.
func report(what string, took []time.Duration, span, servers, users time.Duration) {
	slices.SortFunc(took, cmp.Compare)
	if len(took) == 0 {
		fmt.Printf("%-44s no results\n", what)
		return
	}
	at := func(share float64) time.Duration {
		return took[int(share*float64(len(took)-1))].Round(100 * time.Microsecond)
	}
	each := func(d time.Duration) float64 { return d.Seconds() * 1000 / float64(len(took)) }
	fmt.Printf("%-44s %9.0f %9v %9v %9v %9.2f %7.2f\n",
		what, float64(len(took))/span.Seconds(), at(.5), at(.99), at(1), each(servers), each(users))
}

// readLines reads and discards the given number of lines.
func readLines(r *bufio.Reader, count int) error {
	for range count {
		if _, err := r.ReadSlice('\n'); err != nil {
			return errors.Join(err, io.ErrUnexpectedEOF)
		}
	}
	return nil
}
