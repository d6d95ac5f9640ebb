// Package stream runs continuous queries. It implements epochs, checkpoints, watermarks and the
// outbox.
//
// A statement with FOLLOW runs in epochs. Each epoch is a bounded query over the splits that the
// sources' connectors have found since the previous epoch (see connector.Follower). A [Host] plans
// and runs that query.
//
//   - Flow (planner/analyze/flow.go) specifies which rows each relation yields in an epoch: all
//     rows, new rows, the rows of closed windows, or the current version of an updating result. It
//     determines which verbs are allowed.
//   - logical.Resume marks an aggregate that continues across epochs. It merges saved and new
//     states, emits closed windows or all groups, and writes the state for the next epoch
//     (planner/dag/build_continuous.go). The states of DISTINCT, mode and quantiles store each
//     value once. If row order matters, a single task merges the states in order.
//   - logical.Clock records the latest event time and the row count of each file, separates late
//     rows, and counts rows that have no event time or are dated in the future. It runs where EVENT
//     TIME appears in the pipeline.
//   - The files of a job are derived from its text (planner/jobfiles), so that no two jobs write
//     the same file.
//   - The frontier (frontier.go) records how far the query has read, and resume.go resumes from it.
//     If the query does not write to the store, its state stays in memory
//     (engine/places/memory_tables.go).
//
// docs/CLUSTER.md describes how a cluster keeps continuous queries running.
//
// # Late rows
//
//   - A file's watermark is its latest event time minus the WATERMARK duration (default 0). The
//     query's watermark is the minimum over its files, and never decreases.
//   - A window closes when the watermark passes its end.
//   - A row is late if all of its windows are closed. A row without an event time belongs to no
//     window. Both kinds are counted, reported in a notice, and written to LATE INTO with all
//     columns and the original time value.
//   - A file stops holding back the watermark when it has been rotated or has had no new rows for
//     the IDLE duration (default one minute).
//   - An event time that is ahead of the machine's clock by more than the AHEAD duration (default
//     one hour) does not advance the watermark. Otherwise one row with a wrong date would close all
//     windows. Such rows are counted and reported in a notice. For generated data with future
//     dates, use AHEAD 3650d, or the windows stay open until the source ends or the job is drained.
//     The machine's clock is UTC or local time, whichever is later.
//
// # Exactly-once processing
//
// Each epoch reads the rows added since the previous epoch, and commits its output to the file
// store together with its read position.
//
// When a stopped query is run again with the same text:
//
//   - It resumes if it writes INTO a file in the store, even if the options of its source files
//     have changed or their directory was renamed or moved to another disk. With (mode = 'replace')
//     it restarts instead.
//   - It restarts if it writes to a terminal, a pipe or a local file, or has a LIMIT. It appends to
//     the file unless (mode = 'replace') is given, and emits a notice if the file already has rows.
//
// An edited query also restarts from the beginning.
//
// Without a cluster, a query that writes to the store locks it, so other processes cannot read the
// store. The state of such a query is stored under system/streams/, and the state of a job under
// system/jobs/.
package stream
