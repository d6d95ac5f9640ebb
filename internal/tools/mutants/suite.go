package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

// A testPackage is a package with its compiled test binary.
type testPackage struct {
	path, dir string
	program   string
}

// A test is a top-level test or a subtest.
type test struct {
	name string
	took time.Duration
	seen []byte // indexed by mutant ID; each entry is 0, "evaluated" or "differs"
}

// These constants describe how a test exercises a mutant.
const (
	evaluated = 1 // the test evaluated a removed condition; same result, but possible side effects
	differs   = 2 // the mutation changed a value, so the test reached the mutant
)

// A group is a set of tests that one process can run: the tests of a package, or the subtests of a
// slow test.
type group struct {
	*testPackage
	parent string // name of the slow parent test, or ""
	tests  []*test
}

type suite []*group

// longTest is the duration above which a test's subtests form their own group.
const longTest = 3 * time.Second

// compile builds the test binaries with all mutants inserted.
func compile(work, patterns, tags string) (list []*testPackage, err error) {
	args := []string{
		"list", "-tags=" + tags, "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{.Dir}}{{end}}",
	}
	lines, err := exec.Command("go", append(args, strings.Fields(patterns)...)...).Output()
	if err != nil {
		return nil, explained(err)
	}
	programs := filepath.Join(work, "tests")
	if err := os.MkdirAll(programs, 0o755); err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(lines)) {
		path, dir, ok := strings.Cut(strings.TrimSpace(line), " ")
		if !ok {
			continue
		}
		list = append(list, &testPackage{
			path: path, dir: dir, program: filepath.Join(programs, strings.ReplaceAll(path, "/", "_")),
		})
	}
	overlay := "-overlay=" + filepath.Join(work, "overlay", "overlay.json")
	errs := make([]error, len(list))
	// Compile the packages first, because concurrent go commands would each compile their shared
	// dependencies.
	if out, err := exec.Command("go", append([]string{"list", "-export", "-tags=" + tags, overlay},
		strings.Fields(patterns)...)...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, out)
	}
	inParallel(len(list), func(i int) {
		p := list[i]
		if out, err := exec.Command("go", "test", "-c", "-vet=off", "-tags="+tags, overlay, "-o", p.program, p.path).
			CombinedOutput(); err != nil {
			errs[i] = fmt.Errorf("%s: %w\n%s", p.path, err, out)
		}
	})
	return list, errors.Join(errs...)
}

// inParallel calls f(i) for each i in [0, n), using all CPUs, and waits for the calls to finish.
func inParallel(n int, f func(i int)) {
	turns := make(chan struct{}, runtime.NumCPU())
	var all sync.WaitGroup
	for i := range n {
		turns <- struct{}{}
		all.Go(func() {
			defer func() { <-turns }()
			f(i)
		})
	}
	all.Wait()
}

func explained(err error) error {
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		return fmt.Errorf("%w\n%s", err, e.Stderr)
	}
	return err
}

// observe runs each test once on its own with no mutant enabled, and records its duration and the
// mutants that it reaches. It uses cached results where available.
func observe(packages []*testPackage, mutants int, known reached) (s suite, err error) {
	for _, p := range packages {
		if groups, err := known.load(p, mutants); err != nil {
			return nil, err
		} else if groups != nil {
			s = append(s, groups...)
			continue
		}
		list, err := exec.Command(p.program, "-test.list=.").Output()
		if err != nil {
			return nil, explained(err)
		}
		names := slices.DeleteFunc(strings.Fields(string(list)), func(name string) bool {
			return strings.HasPrefix(name, "Benchmark")
		})
		groups, err := p.observe("", names, mutants)
		if err != nil {
			return nil, err
		}
		if err := known.save(p, groups); err != nil {
			return nil, err
		}
		s = append(s, groups...)
	}
	return s, nil
}

// observe runs the named tests and returns their group, plus a group for the subtests of each slow
// test.
func (p *testPackage) observe(parent string, names []string, mutants int) (s suite, err error) {
	tests, subtests, errs := make([]*test, len(names)), make([][]string, len(names)), make([]error, len(names))
	inParallel(len(names), func(i int) { tests[i], subtests[i], errs[i] = p.observeTest(parent, names[i], mutants) })
	g := &group{testPackage: p, parent: parent}
	s = suite{g}
	for i, t := range tests {
		switch {
		case t == nil:
		case parent == "" && t.took > longTest && len(subtests[i]) > 1:
			long, err := p.observe(t.name, subtests[i], mutants)
			if err != nil {
				return nil, err
			}
			s = append(s, long...)
		default:
			g.tests = append(g.tests, t)
		}
	}
	return s, errors.Join(errs...)
}

// observeTest runs one test with no mutant enabled. It returns nil if the test fails.
func (p *testPackage) observeTest(parent, name string, mutants int) (t *test, subtests []string, err error) {
	file, err := os.CreateTemp("", "mutants-seen")
	if err != nil {
		return nil, nil, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // best-effort cleanup
	// Permission tests run as another user, who must also be able to write the file.
	if err := errors.Join(file.Chmod(0o666), file.Truncate(int64(mutants)+1), file.Close()); err != nil {
		return nil, nil, err
	}
	begun := time.Now()
	out, err := p.run(10*time.Minute, parent, []*test{{name: name}}, "RAINSQL_MUTANTS_SEEN="+file.Name())
	if err != nil {
		log.Printf("skipping %s in %s because it fails without any mutant: %v\n%s", name, p.path, err, out)
		return nil, nil, nil
	}
	t = &test{name: name, took: time.Since(begun)}
	if t.seen, err = os.ReadFile(file.Name()); err != nil {
		return nil, nil, err
	}
	for line := range strings.Lines(string(out)) {
		if sub, ok := strings.CutPrefix(line, "=== RUN   "+name+"/"); ok {
			if sub, _, _ = strings.Cut(strings.TrimSpace(sub), "/"); !slices.Contains(subtests, sub) {
				subtests = append(subtests, sub)
			}
		}
	}
	return t, subtests, nil
}

// reaching returns the tests that reach a mutant, in groups ordered from fastest to slowest.
func (s suite) reaching(id int) suite {
	var found suite
	for _, g := range s {
		tests := slices.DeleteFunc(slices.Clone(g.tests), func(t *test) bool { return t.seen[id] != differs })
		if len(tests) > 0 {
			found = append(found, &group{g.testPackage, g.parent, tests})
		}
	}
	slices.SortStableFunc(found, func(a, b *group) int { return cmp.Compare(a.took(), b.took()) })
	return found
}

// try runs the tests that reach a mutant, fastest first, and describes the first failure. A timeout
// counts as a failure. If the time limit is positive, it skips tests that would bring the total
// time above that limit.
func (s suite) try(id int, limit time.Duration) (failure string, out []byte) {
	var sum time.Duration
	for _, g := range s.reaching(id) {
		slices.SortStableFunc(g.tests, func(a, b *test) int { return cmp.Compare(a.took, b.took) })
		var tests []*test
		for _, t := range g.tests {
			if sum += t.took; limit > 0 && sum > limit {
				break
			}
			tests = append(tests, t)
		}
		if len(tests) == 0 {
			break
		}
		if out, err := g.run(testTimeout(tests), g.parent, tests, switchesOn([]int{id}), "-test.failfast"); err != nil {
			return g.describeFailure(out, err), out
		}
		for _, t := range tests {
			t.seen[id] = 0 // do not run this test with this mutant again
		}
	}
	return "", nil
}

var failedTest = regexp.MustCompile(`--- FAIL: (\S+)`)

// describeFailure returns the package and the name of the failed test, or how the process exited.
func (p *testPackage) describeFailure(out []byte, err error) string {
	if name := failedTest.FindSubmatch(out); name != nil {
		return p.path + " " + string(name[1])
	}
	return p.path + ": " + err.Error()
}

func (g *group) took() time.Duration { return took(g.tests) }

func took(tests []*test) (sum time.Duration) {
	for _, t := range tests {
		sum += t.took
	}
	return sum
}

// testTimeout returns the time limit for tests, allowing for a mutant that slows them down.
func testTimeout(tests []*test) time.Duration { return 3*took(tests) + 10*time.Second }

// run runs the given tests, or the given subtests of parent.
func (p *testPackage) run(
	most time.Duration, parent string, tests []*test, env string, flags ...string,
) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	dir, err := os.MkdirTemp("", "mutant")
	if err != nil {
		return nil, err
	}
	defer removeLeftovers(dir)
	if err := os.Chmod(dir, 0o755); err != nil { //nolint:gosec // permission tests need a world-readable temporary directory
		return nil, err
	}
	var names []string
	for _, t := range tests {
		names = append(names, regexp.QuoteMeta(t.name))
	}
	pattern := "^(" + strings.Join(names, "|") + ")$"
	if parent != "" {
		pattern = "^" + parent + "$/" + pattern
	}
	cmd := exec.CommandContext(ctx, p.program, append(flags, "-test.short", "-test.v", "-test.run="+pattern)...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = p.dir, append(os.Environ(), env, "TMPDIR="+dir), time.Second
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err = cmd.Run(); err != nil && ctx.Err() != nil {
		err = fmt.Errorf("timed out after %v", most.Round(time.Second))
	}
	return out.Bytes(), err
}

// removeLeftovers removes a temporary directory after unmounting anything that tests mounted in it.
// This is needed because a test cannot clean up if a mutant makes it crash.
func removeLeftovers(dir string) {
	mounts, _ := os.ReadFile("/proc/self/mounts") // this file exists only on Linux
	for line := range strings.Lines(string(mounts)) {
		if at := strings.Fields(line)[1]; strings.HasPrefix(at, dir+"/") {
			_ = exec.Command("umount", at).Run()
		}
	}
	if err := os.RemoveAll(dir); err != nil {
		log.Print(err)
	}
}
