package expr

import "testing"

// TestElsewhere checks that functionsElsewhere maps names that are not rainsql functions to names
// that are.
func TestElsewhere(t *testing.T) {
	for name, ours := range functionsElsewhere {
		if IsFunction(name) || IsAggregate(name) {
			t.Errorf("%s is a function", name)
		}
		if !IsFunction(ours) && !IsAggregate(ours) {
			t.Errorf("%s leads to %s, which is none", name, ours)
		}
	}
}
