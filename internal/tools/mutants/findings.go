package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
)

// findings has the failure of a test for each fault that was found. Its methods may run at the same time.
type findings struct {
	mu       sync.Mutex
	failures map[int]string // by the number of the fault
}

func (f *findings) add(id int, failure string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failures == nil {
		f.failures = map[int]string{}
	}
	f.failures[id] = failure
}

// missed returns those of some faults that no test has found.
func (f *findings) missed(faults []fault) []fault {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(faults), func(x fault) bool { return f.failures[x.id] != "" })
}

// write lists the faults that were found, each with its failure. A reader can so tell whether a flaky test or a busy machine has raised the count.
func (f *findings) write(path string, faults []fault) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var list strings.Builder
	for _, x := range faults {
		if failure := f.failures[x.id]; failure != "" {
			fmt.Fprintf(&list, "%s\n\t%s\n", x, failure)
		}
	}
	return os.WriteFile(path, []byte(list.String()), 0o600)
}
