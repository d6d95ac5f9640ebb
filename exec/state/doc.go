// Package state stores the keyed state of continuous queries. It can be larger than memory, and an
// epoch writes only what it changes.
//
// A state is a multiset of rows, grouped by key. It is stored as immutable sorted runs of entries.
// Each entry has a row and a weight. A positive weight adds that many copies of the row, and a
// negative weight removes copies. The contents of a state are the sum of its runs, so runs can be
// read and merged in any order.
//
// An epoch writes one run file per process and commits it with the epoch's checkpoint. The file has
// one section for each task of each operator whose state changed. The query's driver merges runs in
// the background (see [Merge]).
//
// # Format
//
// The following are part of the checkpoint format and must not change without a migration: the
// encoding of values (encode.go), the key group of a key ([KeyGroup], which depends on vec.Hash),
// and the layout of a run file (run_writer.go).
//
// An entry consists of a key group, a key, optional sort keys and a row. All parts are encoded so
// that comparing entries bytewise compares their values.
package state
