// Command apidiff checks that the public Go packages are compatible with earlier releases.
//
// Run it from the repository root. The API of each release is stored in the releases directory as
// compressed export data, so the check needs neither the git history nor the dependencies of old
// commits.
//
//	apidiff                 compare the working tree with every stored release
//	apidiff -record COMMIT  store the API of a commit as a release
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

const (
	modulePrefix   = "github.com/rainsql/rainsql/"
	releasesDir    = "internal/tools/apidiff/releases"
	exceptionsFile = "internal/tools/apidiff/exceptions.txt"
	extension      = ".zip"
)

// publicPackages lists the packages whose exported API must stay compatible.
var publicPackages = []string{"./connect", "./engine", "./expr/types", "./parser", "./sdfs"}

func main() {
	commit := flag.String("record", "", "store the API of this `commit` instead of checking")
	flag.Parse()
	var err error
	if *commit != "" {
		err = record(*commit)
	} else {
		err = check()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

func check() error {
	// Load the compiler's export data, which is already in the build cache after `make build`.
	current, err := load(".", packages.NeedTypes)
	if err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(releasesDir, "*"+extension))
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("%s contains no releases", releasesDir)
	}
	var changes []string
	for _, file := range files {
		released, err := readRelease(file)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		release := strings.TrimSuffix(filepath.Base(file), extension)
		changes = append(changes, incompatibleChanges(release, released, current)...)
	}
	exceptions, err := os.ReadFile(exceptionsFile)
	if err != nil {
		return err
	}
	if problems := applyExceptions(changes, string(exceptions)); len(problems) > 0 {
		return fmt.Errorf("the Go API is not compatible with earlier releases:\n%s\n"+
			"keep each old name in its package's deprecated.go, as an alias or a wrapper",
			strings.Join(problems, "\n"))
	}
	return nil
}

// incompatibleChanges returns one line per change, in the form that the exceptions file uses.
func incompatibleChanges(release string, released, current []*types.Package) (lines []string) {
	for _, old := range released {
		prefix := release + " " + strings.TrimPrefix(old.Path(), modulePrefix) + ": "
		i := slices.IndexFunc(current, func(p *types.Package) bool { return p.Path() == old.Path() })
		if i < 0 {
			lines = append(lines, prefix+"package removed")
			continue
		}
		for _, c := range apidiff.Changes(old, current[i]).Changes {
			if !c.Compatible {
				lines = append(lines, prefix+strings.ReplaceAll(c.Message, modulePrefix, ""))
			}
		}
	}
	return lines
}

// applyExceptions returns the changes that have no exception. It also returns the exceptions that
// are stale or lack a reason. An exception's reason is the comment at the start of its paragraph.
func applyExceptions(changes []string, exceptions string) (problems []string) {
	var excepted []string
	hasReason := false
	for line := range strings.Lines(exceptions) {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
			hasReason = line != ""
		case !hasReason:
			problems = append(problems, "exception without a reason: "+line)
		case !slices.Contains(changes, line):
			problems = append(problems, "exception that no longer applies: "+line)
		default:
			excepted = append(excepted, line)
		}
	}
	for _, c := range changes {
		if !slices.Contains(excepted, c) {
			problems = append(problems, c)
		}
	}
	return problems
}

func load(dir string, mode packages.LoadMode) ([]*types.Package, error) {
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode | packages.NeedName}, publicPackages...)
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(loaded) > 0 {
		return nil, errors.New("the packages do not compile")
	}
	var list []*types.Package
	for _, p := range loaded {
		list = append(list, p.Types)
	}
	slices.SortFunc(list, func(a, b *types.Package) int { return strings.Compare(a.Path(), b.Path()) })
	return list, nil
}

func record(commit string) (err error) {
	dir, err := os.MkdirTemp("", "apidiff-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	archive := filepath.Join(dir, "tree.tar")
	for _, args := range [][]string{{"git", "archive", "-o", archive, commit}, {"tar", "-xf", archive, "-C", dir}} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", args[0], err, out)
		}
	}
	// Type-checking the source is much faster than compiling a tree that is not in the build cache.
	list, err := load(dir, packages.NeedTypes|packages.NeedSyntax|packages.NeedImports|packages.NeedDeps)
	if err != nil {
		return err
	}
	return writeRelease(filepath.Join(releasesDir, commit+extension), list)
}

// writeRelease stores the export data of each package as a member of a zip archive, named by its
// import path.
func writeRelease(file string, list []*types.Package) error {
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	for _, p := range list {
		w, err := archive.Create(p.Path())
		if err != nil {
			return err
		}
		// An empty file set omits source positions, which would contain local paths.
		if err := gcexportdata.Write(w, token.NewFileSet(), p); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, data.Bytes(), 0o666)
}

func readRelease(file string) (list []*types.Package, err error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, archive.Close()) }()
	for _, member := range archive.File {
		r, err := member.Open()
		if err != nil {
			return nil, err
		}
		p, err := gcexportdata.Read(r, token.NewFileSet(), map[string]*types.Package{}, member.Name)
		if err := errors.Join(err, r.Close()); err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	return list, nil
}
