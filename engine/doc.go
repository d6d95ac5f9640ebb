// Package engine puts the parts together: it takes text, plans it, runs it and
// hands rows to its caller. Embedded, everything happens in this process; a
// cluster runs the same plans.
//
// Package engine/stream runs the statements that have FOLLOW, and connect/connector is the interface
// to the systems that hold rows.
package engine
