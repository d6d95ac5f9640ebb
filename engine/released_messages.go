package engine

import "strings"

// isUnknownPlan reports whether an error means that a server running an earlier release could not
// decode a plan. Released servers identify this error only by its text, so the text is part of the
// protocol.
func isUnknownPlan(err error) bool {
	return err != nil && strings.Contains(err.Error(), "not a graph: not a plan: ")
}
