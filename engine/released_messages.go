package engine

import "strings"

// isUnknownPlan reports whether a server of an earlier release could not decode a plan. Released
// servers identify that only by this text, so it is part of the protocol.
func isUnknownPlan(err error) bool {
	return err != nil && strings.Contains(err.Error(), "not a graph: not a plan: ")
}
