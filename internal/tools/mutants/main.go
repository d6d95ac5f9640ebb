// Command mutants measures the quality of the tests by mutation testing. It inserts many small bugs
// (mutants) into the code, each controlled by a runtime switch, and compiles the tests once. It
// then runs the tests that reach each mutant. Fast tests run separately for each mutant, and slow
// tests run once with all surviving mutants enabled.
//
//	mutants -n 300 -seed 1 ./exec/... ./expr/...
//
// The directory .cache/mutants caches which tests reach which mutants, so a later run on the same
// code starts sooner. Only one run can use it at a time. In that directory, overlay/faults.txt
// lists all mutants with their IDs, and found.txt lists the test that killed each mutant in the
// last run.
//
// The command prints the line and the change for each surviving mutant. These include equivalent
// mutants, which do not change behavior.
//
// A test reaches a mutant if it executes the line with values for which the mutation changes the
// result. For example, if < becomes <=, the operands must be equal. With -unreached, the command
// runs the tests only once and lists the mutants that no test reaches, which shows where tests are
// missing.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

func main() {
	log.SetFlags(0)
	count := flag.Int("n", 300, "`number` of mutants to test")
	seed := flag.Uint64("seed", 1, "random seed for choosing mutants")
	tests := flag.String("tests", "./...", "space-separated `packages` whose tests to run")
	tags := flag.String("tags", "", "build tags")
	unreached := flag.Bool("unreached", false, "list the mutants that no test reaches instead of testing any")
	only := flag.String("only", "",
		"test only the mutants with these comma-separated `IDs`; for a single mutant, also show the test output")
	where := flag.String("where", "", "choose only mutants whose file name matches this `regexp`")
	limit := flag.Duration("limit", 10*time.Second,
		"maximum `duration` of tests to run for each mutant, fastest first; the remaining tests run once with all "+
			"surviving mutants")
	quick := flag.Bool("quick", false, "skip the tests that exceed -limit")
	dir := flag.String("folder", ".cache/mutants", "directory for the test binaries and cached coverage")
	flag.Parse()
	work, err := filepath.Abs(*dir)
	if err == nil {
		err = os.MkdirAll(work, 0o755)
	}
	if err != nil {
		log.Fatal(err)
	}
	err = run(work, options{*count, *seed, *tests, *tags, *only, *where, *limit, *quick, *unreached}, flag.Args())
	if err != nil {
		log.Fatal(err)
	}
}

// options holds the values of the command-line flags.
type options struct {
	n           int
	seed        uint64
	tests, tags string
	only, where string
	limit       time.Duration
	quick       bool
	unreached   bool
}

func run(work string, o options, in []string) error {
	begun := time.Now()
	mutants, err := plant(filepath.Join(work, "overlay"), o.tags, in)
	if err != nil {
		return err
	}
	log.Printf("generated %d mutants", len(mutants))
	chosen, err := o.choose(mutants)
	if err != nil {
		return err
	}
	packages, err := compile(work, o.tests, o.tags)
	if err != nil {
		return err
	}
	log.Printf("compiled the tests of %d packages after %v", len(packages), time.Since(begun).Round(time.Second))
	suite, err := observe(packages, len(mutants), reached{work})
	if err != nil {
		return err
	}
	log.Printf("finished the baseline test run after %v", time.Since(begun).Round(time.Second))
	if o.unreached {
		for _, f := range chosen {
			if len(suite.reaching(f.id)) == 0 {
				fmt.Println(f)
			}
		}
		return nil
	}
	if o.only != "" && len(chosen) == 1 && len(suite.reaching(chosen[0].id)) > 0 {
		failure, out := suite.try(chosen[0].id, 0)
		fmt.Printf("%s\n%s\nkilled by: %s\n", chosen[0], out, cmp.Or(failure, "no test"))
		return nil
	}
	unreached := 0
	for _, f := range chosen {
		if len(suite.reaching(f.id)) == 0 {
			unreached++
		}
	}
	var found findings
	suite.tryEach(chosen, o.limit, &found)
	if !o.quick {
		log.Printf("%d mutants remain for the slow tests after %v",
			len(found.missed(chosen)), time.Since(begun).Round(time.Second))
		suite.tryTogether(chosen, &found)
	}
	left := found.missed(chosen)
	for _, f := range left {
		fmt.Println(f)
	}
	fmt.Printf("%d of %d mutants were killed; %d of the survivors are not reached by any test\n",
		len(chosen)-len(left), len(chosen), unreached)
	return found.write(filepath.Join(work, "found.txt"), chosen)
}

// choose returns the mutants to test or, with -unreached, to check for coverage.
func (o options) choose(mutants []mutant) ([]mutant, error) {
	if o.only != "" {
		var chosen []mutant
		for number := range strings.SplitSeq(o.only, ",") {
			id, err := strconv.Atoi(number)
			if err != nil || id < 1 || id > len(mutants) {
				return nil, fmt.Errorf("mutant %q does not exist", number)
			}
			chosen = append(chosen, mutants[id-1])
		}
		return chosen, nil
	}
	pattern, err := regexp.Compile(o.where)
	if err != nil {
		return nil, err
	}
	chosen := slices.DeleteFunc(slices.Clone(mutants), func(f mutant) bool {
		return !pattern.MatchString(f.where.Filename)
	})
	if !o.unreached {
		rand.New(rand.NewPCG(o.seed, 0)).Shuffle(len(chosen), func(i, j int) {
			chosen[i], chosen[j] = chosen[j], chosen[i]
		})
		chosen = chosen[:min(o.n, len(chosen))]
	}
	return chosen, nil
}

// tryEach tests each mutant within the time limit and records those that are killed. It logs
// survivors immediately, because the slow tests that follow take a long time.
func (s suite) tryEach(mutants []mutant, limit time.Duration, found *findings) {
	inParallel(len(mutants), func(i int) {
		if failure, _ := s.try(mutants[i].id, limit); failure != "" {
			found.add(mutants[i].id, failure)
		} else {
			log.Print(mutants[i])
		}
		if (i+1)%50 == 0 {
			log.Printf("tested %d of %d mutants", i+1, len(mutants))
		}
	})
}
