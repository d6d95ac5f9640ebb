package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// tryTogether runs the tests that were too slow to run separately for each mutant. It enables all
// surviving mutants at once and records the ones that are killed. It also runs tests that evaluate
// a removed condition without reaching the mutant. Most survivors are never killed, so one run is
// enough for nearly all of them.
func (s suite) tryTogether(mutants []mutant, found *findings) {
	inParallel(len(s), func(i int) {
		var left []int
		for _, f := range found.missed(mutants) {
			left = append(left, f.id)
		}
		s[i].search(left, found)
	})
}

// search determines which of the given mutants are killed by the group's tests, and records them.
func (g *group) search(mutants []int, all *findings) {
	var found []int
	tests := g.tests
	for len(tests) > 0 {
		var on []int
		var reaching []*test
		for _, t := range tests {
			if reached := t.reached(mutants); len(reached) > 0 {
				on, reaching = append(on, reached...), append(reaching, t)
			}
		}
		if len(reaching) == 0 {
			break
		}
		out, err := g.run(testTimeout(reaching), g.parent, reaching, switchesOn(on))
		if err == nil {
			break
		}
		tests = nil // if a test crashes the process, the tests after it run in the next iteration
		for _, t := range reaching {
			name := t.name
			if g.parent != "" {
				name = g.parent + "/" + name
			}
			switch {
			case bytes.Contains(out, []byte("--- PASS: "+name+" (")),
				bytes.Contains(out, []byte("--- SKIP: "+name+" (")):
			case bytes.Contains(out, []byte("=== RUN   "+name+"\n")):
				left := slices.DeleteFunc(t.reached(mutants), func(id int) bool { return slices.Contains(found, id) })
				if g.failsWith(t, left) { // another test may have crashed the process, so confirm the failure
					for _, id := range g.split(t, left) {
						found = append(found, id)
						all.add(id, g.path+" "+name)
					}
				}
			default:
				tests = append(tests, t)
			}
		}
		if len(tests) == len(reaching) {
			break
		}
	}
}

// split bisects a set of mutants that together make test t fail. It returns the mutants that cause
// a failure on their own.
func (g *group) split(t *test, mutants []int) (found []int) {
	if len(mutants) < 2 {
		return mutants
	}
	half := len(mutants) / 2
	for _, part := range [][]int{mutants[:half], mutants[half:]} {
		if g.failsWith(t, part) {
			found = append(found, g.split(t, part)...)
		}
	}
	return found
}

func (g *group) failsWith(t *test, mutants []int) bool {
	if len(mutants) == 0 {
		return false
	}
	_, err := g.run(testTimeout([]*test{t}), g.parent, []*test{t}, switchesOn(mutants))
	return err != nil
}

func (t *test) reached(mutants []int) (list []int) {
	for _, id := range mutants {
		if t.seen[id] != 0 {
			list = append(list, id)
		}
	}
	return list
}

// switchesOn returns the environment variable setting that enables the given mutants.
func switchesOn(mutants []int) string {
	return "RAINSQL_MUTANT=" + strings.Trim(strings.ReplaceAll(fmt.Sprint(mutants), " ", ","), "[]")
}
