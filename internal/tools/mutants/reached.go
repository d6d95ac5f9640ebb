package main

import (
	"crypto/sha256"
	"encoding/gob"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// reached is a cache of which mutants the tests of each package reach, so that a later run with the
// same test binaries can skip the baseline run.
type reached struct{ dir string }

// keptGroup is the serialized form of a group.
type keptGroup struct {
	Parent string
	Tests  []keptTest
}

type keptTest struct {
	Name string
	Took time.Duration
	Seen []byte
}

// file returns the name of the cache file for p. The name depends on a hash of the test binary and
// test data. It also returns a glob that matches all cache files for p.
func (r reached) file(p *testPackage) (name, all string, err error) {
	sum := sha256.New()
	sum.Write(switches) // always hash the code that switches mutants on, because it defines the record format
	add := func(path string) error {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		_, err = io.Copy(sum, f)
		return errors.Join(err, f.Close())
	}
	err = filepath.WalkDir(filepath.Join(p.dir, "testdata"), func(path string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		return add(path)
	})
	base := filepath.Join(r.dir, strings.ReplaceAll(p.path, "/", "_"))
	err = errors.Join(err, add(p.program))
	return base + "." + hex.EncodeToString(sum.Sum(nil)[:8]), base + ".????????????????", err
}

// load returns the cached groups for p, or nil if there are none.
func (r reached) load(p *testPackage, mutants int) (suite, error) {
	name, _, err := r.file(p)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read-only
	var kept []keptGroup
	if err := gob.NewDecoder(f).Decode(&kept); err != nil {
		return nil, err
	}
	var s suite
	for _, k := range kept {
		g := &group{testPackage: p, parent: k.Parent}
		for _, t := range k.Tests {
			seen := make([]byte, mutants+1) // more mutants may have been added to packages outside this binary
			copy(seen, t.Seen)
			g.tests = append(g.tests, &test{t.Name, t.Took, seen})
		}
		s = append(s, g)
	}
	return s, nil
}

// save replaces the cached groups for p.
func (r reached) save(p *testPackage, s suite) error {
	name, all, err := r.file(p)
	if err != nil {
		return err
	}
	old, _ := filepath.Glob(all) // the pattern is always valid
	for _, path := range old {
		err = errors.Join(err, os.Remove(path))
	}
	var kept []keptGroup
	for _, g := range s {
		k := keptGroup{Parent: g.parent}
		for _, t := range g.tests {
			k.Tests = append(k.Tests, keptTest{t.name, t.took, t.seen})
		}
		kept = append(kept, k)
	}
	f, createErr := os.Create(name)
	if err = errors.Join(err, createErr); err != nil {
		return err
	}
	return errors.Join(gob.NewEncoder(f).Encode(kept), f.Close())
}
