// Command mutants finds out whether the tests notice faults. It plants many small ones in the code, each behind a switch, compiles the tests once, and
// runs for each fault the tests that reach it: the quick ones for each by itself, the others once for all faults that are left.
//
//	mutants -n 300 -seed 1 ./exec/... ./expr/...
//
// The folder .cache/mutants keeps which tests reach which faults: a second run, with the same code and more tests, begins sooner. It serves one run at a time.
// Its file overlay/faults.txt lists all faults with their numbers, and found.txt the test that found each fault of the last run.
//
// It prints the faults that no test found, each with the line and the change. Faults that change no behaviour are among them.
//
// A test reaches a fault if it runs the line with values for which the fault makes a difference: for a < that becomes <=, with equal ones. With -unreached
// the command tries no fault, and lists all that no test reaches. That is a map of the missing tests, for the time of one run of them.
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
	count := flag.Int("n", 300, "how many `faults` to try")
	seed := flag.Uint64("seed", 1, "chooses the faults")
	tests := flag.String("tests", "./...", "`packages` whose tests run, separated by blanks")
	tags := flag.String("tags", "", "build tags")
	unreached := flag.Bool("unreached", false, "list the faults that no test reaches, and try none")
	only := flag.String("only", "", "try just the faults of these `numbers`, separated by commas; for a single one, show what its tests print")
	where := flag.String("where", "", "choose among the faults whose file matches this `pattern`")
	limit := flag.Duration("limit", 10*time.Second, "run `this much` of the tests for each fault by itself, the quick ones first, and then the others with all faults that are left")
	quick := flag.Bool("quick", false, "leave out those others")
	folder := flag.String("folder", ".cache/mutants", "keeps the programs of the tests, and what they reach")
	flag.Parse()
	work, err := filepath.Abs(*folder)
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

// options are the flags of the same names.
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
	faults, err := plant(filepath.Join(work, "overlay"), o.tags, in)
	if err != nil {
		return err
	}
	log.Printf("%d faults can be planted", len(faults))
	chosen, err := o.choose(faults)
	if err != nil {
		return err
	}
	packages, err := compile(work, o.tests, o.tags)
	if err != nil {
		return err
	}
	log.Printf("%d packages have tests, compiled after %v", len(packages), time.Since(begun).Round(time.Second))
	suite, err := observe(packages, len(faults), reached{work})
	if err != nil {
		return err
	}
	log.Printf("all tests have run once, after %v", time.Since(begun).Round(time.Second))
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
		fmt.Printf("%s\n%s\nfound by: %s\n", chosen[0], out, cmp.Or(failure, "no test"))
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
		log.Printf("%d are left for the longer tests, after %v", len(found.missed(chosen)), time.Since(begun).Round(time.Second))
		suite.tryTogether(chosen, &found)
	}
	left := found.missed(chosen)
	for _, f := range left {
		fmt.Println(f)
	}
	fmt.Printf("%d of %d faults were found; no test reaches %d of the others\n", len(chosen)-len(left), len(chosen), unreached)
	return found.write(filepath.Join(work, "found.txt"), chosen)
}

// choose returns the faults to try, or with unreached those to look at.
func (o options) choose(faults []fault) ([]fault, error) {
	if o.only != "" {
		var chosen []fault
		for number := range strings.SplitSeq(o.only, ",") {
			id, err := strconv.Atoi(number)
			if err != nil || id < 1 || id > len(faults) {
				return nil, fmt.Errorf("there is no fault with the number %q", number)
			}
			chosen = append(chosen, faults[id-1])
		}
		return chosen, nil
	}
	pattern, err := regexp.Compile(o.where)
	if err != nil {
		return nil, err
	}
	chosen := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !pattern.MatchString(f.where.Filename) })
	if !o.unreached {
		rand.New(rand.NewPCG(o.seed, 0)).Shuffle(len(chosen), func(i, j int) { chosen[i], chosen[j] = chosen[j], chosen[i] })
		chosen = chosen[:min(o.n, len(chosen))]
	}
	return chosen, nil
}

// tryEach records the faults that a test within the limit finds, and logs the others: the longer tests take a while.
func (s suite) tryEach(faults []fault, limit time.Duration, found *findings) {
	inParallel(len(faults), func(i int) {
		if failure, _ := s.try(faults[i].id, limit); failure != "" {
			found.add(faults[i].id, failure)
		} else {
			log.Print(faults[i])
		}
		if (i+1)%50 == 0 {
			log.Printf("%d of %d tried", i+1, len(faults))
		}
	})
}
