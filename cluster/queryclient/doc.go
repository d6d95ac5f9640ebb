// Package queryclient lets programs outside a cluster run stage graphs on it. See docs/CLUSTER.md
// for details.
//
// # Input files
//
// The graph identifies files by ID, generation and size (dag.Input), so all workers read the same
// bytes that the planner saw. If a file has been replaced since planning (dag.ErrChanged), the
// client plans the query again, at most five times. It does not replan if rows have already been
// returned or if the query runs programs.
package queryclient
