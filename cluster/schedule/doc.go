// Package schedule makes the leader's scheduling decisions: which jobs get slots, on which servers,
// and which jobs have lost their gateway. Gateways use the same logic for jobs that are not in the
// Raft log. Each decision is a pure function of a view of the cluster, so the tests need no clock
// or network. A new leader continues where the previous one stopped, because all essential state is
// in the log.
//
// # Rules
//
// A slot runs one task of each stage, so a job uses at most as many slots as its widest stage has
// tasks, up to 64. By default a server has four slots per core (--slots), because tasks spend much
// of their time waiting. The client plans for a quarter of all slots, or one per core, so that
// several queries can run concurrently.
//
// Each server also has as many overflow slots as regular slots. A job with a single task is small
// and starts immediately, in an overflow slot if all regular slots are taken. It runs on its
// gateway if that server has capacity.
//
// The next large job comes from the user who holds the fewest slots, among the users below their
// user_slots limit. Each user's jobs start in the order of submission. To prevent starvation, no
// other large job may overtake that job. The job starts as soon as there are enough free slots for
// its fair share, or for all the slots that it can use. The fair share is the total number of slots
// divided by the number of queued and running jobs. The job then gets all the free slots that it
// can use, each taken from the server with the most free slots. If too few slots are free, a job
// gets up to its fair share in overflow slots, provided that its user holds no slots or the job has
// waited for three seconds. If a job has fewer slots than tasks, a slot runs several tasks of a
// stage. A server that has just joined is used only by new attempts.
//
// Task i of each stage runs in slot i, and the result task runs on the gateway
// (cluster/queryjobs/placement.go).
package schedule
