// Package report converts jobs and their progress to the messages that users and other servers
// receive.
//
// # Job history
//
// A gateway keeps the task details of its last 100 jobs until it stops. After that, the job show
// command prints fewer details, along with a note. Times come from each server's own clock.
//
// Without a leader, the nodes, jobs and job show commands print one server's copy of the state with
// a warning, and exit with status 1.
package report
