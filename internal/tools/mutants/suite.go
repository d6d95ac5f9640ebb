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

// testPackage is a package with its compiled tests.
type testPackage struct {
	path, folder string
	program      string
}

// test is a test of a package, or a subtest.
type test struct {
	name string
	took time.Duration
	seen []byte // by the number of a fault: 0, evaluated or differs
}

// The ways in which a test comes to a fault.
const (
	evaluated = 1 // a condition that the fault leaves out never decides, but a call in it may have an effect
	differs   = 2 // the fault gives another value: the test reaches it
)

// group is tests that one process can run: those of a package, or the subtests of a long one.
type group struct {
	*testPackage
	parent string // the long test, or ""
	tests  []*test
}

type suite []*group

// longTest is how long a test takes whose subtests are a group.
const longTest = 3 * time.Second

// compile makes the test programs, with all faults in them.
func compile(work, patterns, tags string) (list []*testPackage, err error) {
	args := []string{"list", "-tags=" + tags, "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{.Dir}}{{end}}"}
	lines, err := exec.Command("go", append(args, strings.Fields(patterns)...)...).Output()
	if err != nil {
		return nil, explained(err)
	}
	programs := filepath.Join(work, "tests")
	if err := os.MkdirAll(programs, 0o755); err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(lines)) {
		path, folder, ok := strings.Cut(strings.TrimSpace(line), " ")
		if !ok {
			continue
		}
		list = append(list, &testPackage{path: path, folder: folder, program: filepath.Join(programs, strings.ReplaceAll(path, "/", "_"))})
	}
	overlay := "-overlay=" + filepath.Join(work, "overlay", "overlay.json")
	errs := make([]error, len(list))
	// This compiles the packages first: two go commands at once would both compile those that they share.
	if out, err := exec.Command("go", append([]string{"list", "-export", "-tags=" + tags, overlay}, strings.Fields(patterns)...)...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, out)
	}
	inParallel(len(list), func(i int) {
		p := list[i]
		if out, err := exec.Command("go", "test", "-c", "-vet=off", "-tags="+tags, overlay, "-o", p.program, p.path).CombinedOutput(); err != nil {
			errs[i] = fmt.Errorf("%s: %w\n%s", p.path, err, out)
		}
	})
	return list, errors.Join(errs...)
}

// inParallel calls f for each number below n, on all processors, and waits for the calls.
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

// observe runs each test once by itself and without a fault, and notes how long it takes and which faults it reaches. What is known of a package stays.
func observe(packages []*testPackage, faults int, known reached) (s suite, err error) {
	for _, p := range packages {
		if groups, err := known.load(p, faults); err != nil {
			return nil, err
		} else if groups != nil {
			s = append(s, groups...)
			continue
		}
		list, err := exec.Command(p.program, "-test.list=.").Output()
		if err != nil {
			return nil, explained(err)
		}
		names := slices.DeleteFunc(strings.Fields(string(list)), func(name string) bool { return strings.HasPrefix(name, "Benchmark") })
		groups, err := p.observe("", names, faults)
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

// observe returns a group of the tests with some names, and those of the long ones among them.
func (p *testPackage) observe(parent string, names []string, faults int) (s suite, err error) {
	tests, subtests, errs := make([]*test, len(names)), make([][]string, len(names)), make([]error, len(names))
	inParallel(len(names), func(i int) { tests[i], subtests[i], errs[i] = p.observeTest(parent, names[i], faults) })
	g := &group{testPackage: p, parent: parent}
	s = suite{g}
	for i, t := range tests {
		switch {
		case t == nil:
		case parent == "" && t.took > longTest && len(subtests[i]) > 1:
			long, err := p.observe(t.name, subtests[i], faults)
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

// observeTest returns nil for a test that fails without a fault.
func (p *testPackage) observeTest(parent, name string, faults int) (t *test, subtests []string, err error) {
	file, err := os.CreateTemp("", "mutants-seen")
	if err != nil {
		return nil, nil, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // what is left does no harm
	// Tests of permissions run as another user, and write the file, too.
	if err := errors.Join(file.Chmod(0o666), file.Truncate(int64(faults)+1), file.Close()); err != nil {
		return nil, nil, err
	}
	begun := time.Now()
	out, err := p.run(10*time.Minute, parent, []*test{{name: name}}, "RAINSQL_MUTANTS_SEEN="+file.Name())
	if err != nil {
		log.Printf("%s of %s is left out, as it fails without a fault: %v\n%s", name, p.path, err, out)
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

// reaching returns the groups with those tests only that reach a fault, the quick ones first.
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

// try runs the tests that reach a fault until one fails, the quick ones first, and describes that failure. A test that does not end has failed, too.
// With a limit, tests that would take longer in all are left.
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
		if out, err := g.run(patience(tests), g.parent, tests, switchesOn([]int{id}), "-test.failfast"); err != nil {
			return g.describeFailure(out, err), out
		}
		for _, t := range tests {
			t.seen[id] = 0 // it need not run with this fault again
		}
	}
	return "", nil
}

var failedTest = regexp.MustCompile(`--- FAIL: (\S+)`)

// describeFailure names the package and the test that failed, or says how the process ended.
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

// patience is how long tests may take that a fault slows down.
func patience(tests []*test) time.Duration { return 3*took(tests) + 10*time.Second }

// run runs some tests, or some subtests of a parent.
func (p *testPackage) run(most time.Duration, parent string, tests []*test, env string, flags ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	folder, err := os.MkdirTemp("", "mutant")
	if err != nil {
		return nil, err
	}
	defer removeLeftovers(folder)
	if err := os.Chmod(folder, 0o755); err != nil { //nolint:gosec // as the usual one: some tests are about who may read a file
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
	cmd.Dir, cmd.Env, cmd.WaitDelay = p.folder, append(os.Environ(), env, "TMPDIR="+folder), time.Second
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err = cmd.Run(); err != nil && ctx.Err() != nil {
		err = fmt.Errorf("no end after %v", most.Round(time.Second))
	}
	return out.Bytes(), err
}

// removeLeftovers removes what tests have left in a folder, and first what they have mounted there: a test that a fault stops cleans up nothing.
func removeLeftovers(folder string) {
	mounts, _ := os.ReadFile("/proc/self/mounts") // there is none on other systems
	for line := range strings.Lines(string(mounts)) {
		if at := strings.Fields(line)[1]; strings.HasPrefix(at, folder+"/") {
			_ = exec.Command("umount", at).Run()
		}
	}
	if err := os.RemoveAll(folder); err != nil {
		log.Print(err)
	}
}
