// Package multi reads multiple files as one table, concatenating their rows and matching their
// columns by name.
//
// Columns are matched by name because matching by position fails silently when a producer adds a
// column. Planning opens 512 files per call (engine/places/prefetch.go) and stores the results in
// the stage graph as [FileMetadata], so servers open a small file only when they read it.
package multi
