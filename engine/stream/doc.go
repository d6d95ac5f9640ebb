// Package stream runs continuous queries. It implements epochs, checkpoints, watermarks, the outbox
// and the storage of materialized views. docs/STREAMS.md describes the behavior that users see, and
// docs/CLUSTER.md how a cluster keeps continuous queries running.
//
// A statement with FOLLOW runs in epochs. Each epoch is a bounded query over the splits that the
// sources' connectors have found since the previous epoch (see connector.Follower). Package
// incremental provides the epoch's plan, and a [Host] runs it.
//
// An epoch commits these files atomically with its output:
//
//   - The frontier (frontier.go) records how far the query has read, and describes its states.
//   - The runs (runs.go) hold the changes to the states of its operators.
//   - Each event time clock (event_clock.go) has a statistics file, called its notes, which holds
//     the row counts and the latest event time of each input file. The next epoch derives its
//     watermark from these notes.
//
// Rows for a target outside the store are committed to an outbox, and are delivered afterward: as
// rolling files (outbox.go), or to a broker or database (deliverer.go).
//
// The frontier is written only if it has not changed since the query read it, so an epoch commits
// only once even if two drivers are running.
//
// The files of a query that writes to the store are under system/streams/, and those of a job under
// system/jobs/. Other queries cannot resume. They keep the notes in memory and the runs in
// temporary files, or in a temporary directory in the store if they run on a cluster.
package stream
