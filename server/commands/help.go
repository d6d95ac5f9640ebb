package commands

const statusText = `Shows whether a cluster is well. If it is not, each problem is listed with what
helps, and the exit status is 1. Faults that a cluster mends by itself are
listed until they are mended. Standard error has what is worth knowing, but is
no problem: cordoned nodes, versions that differ, nodes that alone have no
zone, damaged copies that were replaced, queries and jobs that wait, and jobs
with rows dated after the clock.`

const jobsText = `Lists the continuous jobs of a cluster and below them its queries: those that
wait for slots (queued), those that run, and the last thousand that have ended
(done, failed, cancelled), in the order in which they were submitted, the
newest last.

seconds: from submission to the end, or to now; attempts: times it was
started; slots: tasks of a stage that may run at once; gateway: the node that
runs it for its client; rows: returned or written; reason: why the job, or the
last attempt of a running one, failed or was cancelled.

A continuous job has a name. It is running, waiting ('rainsql job show' says
for what), failing (and retried), draining or paused. gateway: the node that
drives it; rows: input rows used; epoch: times it has written results; lag:
seconds it is behind. Each of its epochs is a query, too; --epochs lists those
that ended last.`

const cancelText = `Cancels a running or queued query. None of its output files appear. Its client
is told who cancelled it.`

const showText = `Shows a job and, if it is running or its gateway still remembers it, the
progress of each stage of its last attempt:

  tasks     number of tasks, and their nodes; ended: how many are finished
  rows_in   rows that they read, made or received
  bytes     of files that they read
  rows_out  rows that they passed on, wrote or gave to the client
  seconds   how long the longest of them took, or has taken
  waiting   share of their time spent waiting for other tasks
  skew      largest rows_in of a task, divided by the mean

--tasks lists tasks, not stages. --format prints only the list.

For a continuous job: its progress, the size of its state, counts of the rows
read, and its last error. --stages has what each stage did in its last epoch.`

const tasksText = `Lists the running tasks of one job or of all, each with the rows read or
received (rows_in), the rows passed on (rows_out), the file bytes read, and
the time spent waiting for other tasks. 'rainsql job show' tells of tasks that
have ended.`

const killText = `Makes a task fail as if its node had died, to test recovery: the job's current
attempt ends on all nodes and a new one starts, on other nodes if they have
slots. A job that has already returned rows fails. ID is the id of a task in
'rainsql tasks'.`

const setText = `Changes a setting of the cluster while it runs. All nodes follow it at once,
and after a restart too. The value 'default' stands for the setting's default.
Without NAME and VALUE it lists the settings.`

const leadText = `Moves the leadership to a node, by its name or id prefix. It must be a voter,
as 'rainsql nodes' shows. Requests wait for a moment meanwhile, and none fails.`

const cordonText = `Keeps new work from a node, by its name or id prefix: tasks of queries,
continuous jobs, and clients that would ask it. The queries and jobs that run
there go on, and its blocks of files stay and are served. The node stays
cordoned, through restarts too, until 'rainsql uncordon'.`

const drainText = `Cordons a node ('rainsql cordon'), has the others take its continuous jobs and
the leadership, and waits until its queries have ended. If --wait is over
first, what still runs there is listed, and the exit status is 1. Its server
can be stopped even then: the others do that work anew, and nothing is lost.
'rainsql uncordon' gives the node work again.`

const (
	pauseText = `Pauses a continuous job. It keeps its position and its output; 'rainsql job
resume' continues from there.`
	resumeText = `Resumes a continuous job that is paused or draining. A failing one is retried
at once.`
	dropText = `Deletes a continuous job and its state. Its output files stay.

With --drain it first writes its pending results, such as open windows. The
command waits at most --wait for that; the job finishes even if that is too
short.`
)

const grepText = `Each server searches its own files, those of --watch-logs or else its own log,
rotated and compressed ones too, and only what matches travels. Lines are shown
as NODE:FILE:LINE. FILE is a pattern for names of files, such as 'app.log*'.

PATTERN and the options are GNU grep's; there are no back-references. --since
and --until take a duration, such as 10m, or a time, such as 14:30 or
'2026-12-22 14:30 UTC'. They go by the time in a line, or else in those above.

The exit status is 0 if lines were selected, 1 if there were none or if a
server did not answer, and 2 if a FILE fits no file. Standard error names what
is missing.`

const logsText = `The lines of all servers' own logs and of the files that they watch, by time.
FILE is a pattern for names of files, such as 'nginx*', of which lines are then
shown. A line without a time, as in a stack trace, is shown with the one above.
--since and --until take a duration, such as 10m, or a time, such as 14:30 or
'2026-12-22 14:30 UTC'. 'rainsql grep' shows lines by file.

The exit status is 1 if a server did not answer, and 2 if a FILE fits no file.
Standard error names what is missing.`

const leaveText = `Remove a node for good, by its name or id prefix. Its folder can never be
used again. Without NODE it is that of --connect, which must be one.`
