package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
)

// findings records the test failure that killed each mutant. It is safe for concurrent use.
type findings struct {
	mu       sync.Mutex
	failures map[int]string // keyed by mutant ID
}

func (f *findings) add(id int, failure string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failures == nil {
		f.failures = map[int]string{}
	}
	f.failures[id] = failure
}

// missed returns the subset of the given mutants that no test has killed.
func (f *findings) missed(mutants []mutant) []mutant {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(mutants), func(x mutant) bool { return f.failures[x.id] != "" })
}

// write lists the killed mutants with their test failures, so that a reader can check whether a
// flaky test or a busy machine inflated the count.
func (f *findings) write(path string, mutants []mutant) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var list strings.Builder
	for _, x := range mutants {
		if failure := f.failures[x.id]; failure != "" {
			fmt.Fprintf(&list, "%s\n\t%s\n", x, failure)
		}
	}
	return os.WriteFile(path, []byte(list.String()), 0o600)
}
