// Package stream runs continuous queries: epochs, checkpoints, watermarks and the outbox.
//
// A statement with FOLLOW runs in epochs. Each is a bounded query, which a [Host] plans and runs, over
// the splits that the sources' connectors have found since the previous one (connector.Follower).
//
//   - Flow (planner/analyze/flow.go) says for each table which rows an epoch brings: all, new ones, those of closed windows,
//     or all as they are now. It decides which verbs fit.
//   - logical.Resume marks an aggregate that goes on from epoch to epoch: it merges kept and new states, yields closed
//     windows or all groups, and writes what the next epoch needs (planner/dag/build_continuous.go). States of DISTINCT,
//     mode and quantiles have each value once. Where the order of rows matters, one task merges the states in their order.
//   - logical.Clock notes the latest event time and the number of rows for each file, separates late rows, and counts those
//     without a time and those dated after the machine's clock. It runs at the position of EVENT TIME.
//   - Files of jobs are read from their texts (planner/jobfiles), so that no two jobs write one file.
//   - The frontier (frontier.go) is how far the query has read. resume.go goes on from it. Without a
//     file of the store to write, all this stays in memory (engine/places/memory_tables.go).
//
// docs/CLUSTER.md has how a cluster keeps such queries running.
//
// # Which rows are late
//
//   - The watermark of a file is the latest time in it less the duration of WATERMARK (default 0). The query's watermark is
//     the lowest of its files' watermarks. It never goes back.
//   - A window is closed when the watermark has passed its end.
//   - A row is late if it belongs to closed windows only. A row without a time is in no window. Both are counted, a notice
//     reports them, and they go to LATE INTO with all columns, the time as it was read.
//   - A file without new rows for the duration of IDLE (default one minute) no longer holds the watermark back. Nor does one
//     that was rotated away.
//   - A time that is later than the machine's clock by more than AHEAD (default one hour) does not move the watermark: one
//     row with a wrong date would close the windows of all others. It is counted, and a notice reports it. For generated
//     data from the future write AHEAD 3650d, or its windows stay open until the source ends or the job is drained. The
//     clock is UTC, or local time if that is later.
//
// # Exactly once
//
// A query runs in epochs. Each reads the rows added since the last one, and saves its output in the file store together with
// its reading position.
//
// After a stop, the same text
//
//   - continues if it writes INTO a file of the store, also with changed options of its source files; with (mode =
//     'replace') it restarts. The folder of the source files may have another name or disk by then
//   - restarts if it writes to a terminal, a pipe or a local file, or has a LIMIT. It appends to the file unless (mode =
//     'replace') is given, and a notice names the file if that has rows
//
// An edited query also restarts from the beginning.
//
// Without a cluster, a query that writes into the store holds it: no other process can read it there. The state of such a
// query is below system/streams/ in the store, that of a job below system/jobs/.
package stream
