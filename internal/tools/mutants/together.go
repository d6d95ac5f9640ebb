package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// tryTogether runs the tests that were too long for each fault by itself, with all faults at once, and records those that they find.
// Tests that only evaluate a condition are among them.
// Most faults that are left are never found, so one run serves for nearly all of them.
func (s suite) tryTogether(faults []fault, found *findings) {
	inParallel(len(s), func(i int) {
		var left []int
		for _, f := range found.missed(faults) {
			left = append(left, f.id)
		}
		s[i].search(left, found)
	})
}

// search records those of some faults that the tests of a group find.
func (g *group) search(faults []int, all *findings) {
	var found []int
	tests := g.tests
	for len(tests) > 0 {
		var on []int
		var reaching []*test
		for _, t := range tests {
			if reached := t.reached(faults); len(reached) > 0 {
				on, reaching = append(on, reached...), append(reaching, t)
			}
		}
		if len(reaching) == 0 {
			break
		}
		out, err := g.run(patience(reaching), g.parent, reaching, switchesOn(on))
		if err == nil {
			break
		}
		tests = nil // a test that ends the process leaves those after it to the next run
		for _, t := range reaching {
			name := t.name
			if g.parent != "" {
				name = g.parent + "/" + name
			}
			switch {
			case bytes.Contains(out, []byte("--- PASS: "+name+" (")), bytes.Contains(out, []byte("--- SKIP: "+name+" (")):
			case bytes.Contains(out, []byte("=== RUN   "+name+"\n")):
				left := slices.DeleteFunc(t.reached(faults), func(id int) bool { return slices.Contains(found, id) })
				if g.failsWith(t, left) { // the test may have passed, or not begun, when another one ended the process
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

// split returns those of some faults, with which a test fails, that make it fail without the others.
func (g *group) split(t *test, faults []int) (found []int) {
	if len(faults) < 2 {
		return faults
	}
	half := len(faults) / 2
	for _, part := range [][]int{faults[:half], faults[half:]} {
		if g.failsWith(t, part) {
			found = append(found, g.split(t, part)...)
		}
	}
	return found
}

func (g *group) failsWith(t *test, faults []int) bool {
	if len(faults) == 0 {
		return false
	}
	_, err := g.run(patience([]*test{t}), g.parent, []*test{t}, switchesOn(faults))
	return err != nil
}

func (t *test) reached(faults []int) (list []int) {
	for _, id := range faults {
		if t.seen[id] != 0 {
			list = append(list, id)
		}
	}
	return list
}

// switchesOn is the variable that turns some faults on.
func switchesOn(faults []int) string {
	return "RAINSQL_MUTANT=" + strings.Trim(strings.ReplaceAll(fmt.Sprint(faults), " ", ","), "[]")
}
