package commands

const statusText = `Show whether the cluster is healthy. If it is not, each problem is listed with
a suggested fix, and the exit status is 1. Problems that the cluster repairs
automatically are listed until the repair is complete.

Notices that do not affect health go to standard error: cordoned nodes,
mismatched versions, nodes that have no zone when others do, damaged replicas
that were replaced, waiting queries and jobs, and jobs that have read rows
with future timestamps.`

const jobsText = `List the cluster's continuous jobs, followed by its queries: queued queries
(waiting for slots), running queries, and the last 1,000 finished queries
(done, failed or cancelled). Queries are listed in submission order, newest
last, with these columns:

  seconds   time from submission to completion, or until now
  attempts  number of times the query was started
  slots     number of tasks per stage that can run concurrently
  gateway   node that coordinates the query for its client
  rows      rows returned or written
  reason    why the query or its last attempt failed or was canceled

A continuous job has a name. Its status is running, waiting ('rainsql job
show' explains why), failing (and being retried), draining or paused. For a
continuous job, the columns are:

  gateway   node that drives the job
  rows      input rows used
  epoch     number of times the job has written results
  lag       seconds by which the job trails its input

Each epoch also runs as a query. Use --epochs to list the most recent ones.`

const cancelText = `Cancel a running or queued query. None of its output files are created, and
its client receives an error that says who canceled it.`

const showText = `Show a job. If the job is running or is still in its gateway's history, also
show the progress of each stage of its last attempt:

  tasks     number of tasks; nodes shows where they run
  ended     number of tasks that have finished
  rows_in   rows read, generated or received
  bytes     bytes read from files
  rows_out  rows passed on, written or returned to the client
  seconds   running time of the slowest task so far
  waiting   fraction of time spent waiting for other tasks
  skew      largest rows_in of any task, divided by the mean

--tasks lists tasks instead of stages. With --format, only the list is shown.

For a continuous job, show its progress, state size, input row counts and last
error. --stages shows the statistics of each stage in its last epoch.`

const tasksText = `List the running tasks of one job or of all jobs. For each task, show the rows
read or received (rows_in), the rows passed on (rows_out), the bytes read from
files, and the time spent waiting for other tasks. Use 'rainsql job show' to
see finished tasks.`

const killText = `Kill a task as if its node had failed, to test recovery. The job's current
attempt is aborted on all nodes and a new attempt starts, on other nodes if
they have free slots. If the job has already returned rows, it fails instead.
ID is a task ID from 'rainsql tasks'.`

const setText = `Change a setting on a running cluster. The change takes effect immediately on
all nodes and persists across restarts. Use the value 'default' to reset a
setting. Without NAME and VALUE, list all settings.`

const leadText = `Transfer cluster leadership to NODE, which is a node name or ID prefix. The
node must be a voter (see 'rainsql nodes'). Requests are delayed briefly
during the transfer but do not fail.`

const cordonText = `Stop sending new query tasks, continuous jobs and clients to NODE, which is a
node name or ID prefix. Queries and jobs that are already running on the node
continue, and it still stores and serves its blocks. The node stays cordoned,
even across restarts, until you run 'rainsql uncordon'.`

const drainText = `Cordon a node (see 'rainsql cordon'), move its continuous jobs and leadership
to other nodes, and wait for its queries to finish. If --wait expires first,
the remaining work is listed and the exit status is 1. It is still safe to
stop the server: other nodes rerun that work, and no data is lost. Run
'rainsql uncordon' to return the node to service.`

const (
	pauseText = `Pause a continuous job. The job keeps its position and its output, and
'rainsql job resume' continues from that position.`
	resumeText = `Resume a paused or draining continuous job. A failing job is retried
immediately.`
	dropText = `Delete a continuous job and its state. Its output files are kept.

With --drain, the job first writes its pending results, such as open windows.
The command waits up to --wait for this. The job finishes draining even if the
command times out.`
)

const grepText = `Search the log files on all servers. Each server searches its --watch-logs
files (by default, its own log), including rotated and compressed files, and
sends back only the matches. Lines are printed as NODE:FILE:LINE. FILE is a
glob that selects files by name, such as 'app.log*'.

PATTERN and the options follow GNU grep, but backreferences are not supported.
--since and --until accept a duration, such as 10m, or a time, such as 14:30
or '2026-12-22 14:30 UTC'. A line without a timestamp uses the timestamp of
the preceding lines.

The exit status is 0 if any lines were selected, 1 if none were or a server
did not respond, and 2 if a FILE matched no files. Anything that could not be
searched is reported on standard error.`

const logsText = `Show the logs of all servers and the files that they watch, merged by
timestamp. FILE is a glob that selects files by name, such as 'nginx*'. A line
without a timestamp, as in a stack trace, stays with the preceding line.
--since and --until accept a duration, such as 10m, or a time, such as 14:30
or '2026-12-22 14:30 UTC'. To group lines by file, use 'rainsql grep'.

The exit status is 1 if a server did not respond, and 2 if a FILE matched no
files. Anything that could not be read is reported on standard error.`

const leaveText = `Permanently remove NODE, which is a node name or ID prefix, from the cluster.
Its data directory cannot be used again. If NODE is omitted, the node given by
--connect is removed, and --connect must specify exactly one node.`
