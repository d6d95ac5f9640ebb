// Package continuousjobs keeps continuous jobs running on a cluster. Each server has a
// [Supervisor], which runs the loops of the jobs that the Raft log assigns to the server, and a
// [Service], through which clients list and change jobs. Package schedule decides which server
// drives each job, and a [LoopFunc] implements the loop. See docs/CLUSTER.md for an overview.
//
// # How a job runs
//
//   - The loop checks for new input, runs an epoch, and repeats. It is passed to the server as a
//     LoopFunc, so the cluster does not depend on the query language. The frontier and the state
//     are kept in the store under system/jobs/ID/.
//   - The driver of a job is the server that runs its loop. An error or panic in a loop fails only
//     that job.
//   - The leader assigns drivers (schedule.NextDriver). It first assigns each job without a driver
//     to the server with the fewest jobs, and then moves jobs off servers that are leaving. A
//     server that has been active for ten seconds also takes over jobs, one at a time, from any
//     server that has at least two more jobs than it does.
//
// # Raft entries
//
// When a client sends a request, the server that receives it proposes StreamCreate, StreamWant
// (run, pause or drain), StreamReplace (a new query) or StreamDrop. Draining writes the open
// windows and ends the job. The leader proposes StreamDrive, which makes a server the driver. The
// index of that entry is the driver's term. The driver of the current term proposes StreamFail and
// StreamEnd.
//
// A job is rejected if it would write to the same file as another job, or if it would follow
// another job's updating result. Because the state machine cannot parse queries, the server that
// receives the request extracts the files from the queries of all jobs (planner/jobfiles). It then
// proposes StreamAdmit with the index of the state that it checked. If another job has changed
// since that index, the state machine rejects the entry and the server repeats the check. As a
// result, only one of two concurrent clients can claim a file. While any server runs a version
// without StreamAdmit, the others propose StreamCreate and StreamReplace, which do not have this
// protection.
//
// The Raft log stores each job's query, parameters, settings, user, driver, term and failures, and
// whether its creator may run programs. Queries and parameters are part of every snapshot, so they
// are limited to 256 KB per job and 32 MB in total, for at most 1,000 jobs. Only the driver knows a
// job's progress, so 'rainsql jobs' requests it from the driver. A job name has up to 128 letters,
// digits, underscores, hyphens and periods.
//
// # Failures
//
//   - If the driver goes down or restarts, the entry that records the event also ends the driver's
//     epochs, and the leader reassigns the job.
//   - If the driver is partitioned from the cluster without noticing, its epochs cannot commit,
//     because the log has assigned the job to another driver.
//   - If the leader goes down, jobs keep running. Jobs that need a driver wait for the next leader.
//   - If a loop fails, it is retried indefinitely, on another server if possible. The backoff
//     starts at 1 s and doubles up to 5 minutes. It is reset once the loop has run for as long as
//     the last delay. 'rainsql job resume' retries immediately.
//   - If successive drivers each go down within a minute, the same backoff applies, starting with
//     the third driver.
//   - If a job is paused, or resumed while draining, its driver is unassigned and the epoch in
//     progress is discarded.
//
// # Epochs
//
// An epoch normally needs one Raft entry, because its JobCommit also starts the next epoch on the
// same gateway and in the same slots (cluster/queryjobs/next_epochs.go). Including Tick entries,
// three jobs on three servers with epochs 50 ms apart used 1.5 entries per epoch
// (TestEpochEntries). After a minute, the next epoch is submitted from scratch so that new servers
// can take part. An epoch is ended if its graph does not arrive within ten seconds. An idle job
// writes no entries.
//
// Epochs do not compete with queries for slots, and are never queued. A small epoch runs on the
// driver. 'rainsql jobs --epochs NAME' lists the last four epochs of a job; other listings omit
// epochs.
//
// # Mixed versions
//
// A server stops if it cannot decode an entry, so a new kind of entry is proposed only after every
// server reports that it supports the kind (StatusResponse.entries). Snapshots keep the previous
// format (3) until the first continuous job is created.
package continuousjobs
