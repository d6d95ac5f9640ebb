// Package report converts jobs and their progress to the messages that users and other servers
// receive.
//
// # Job history
//
// A gateway keeps the task details of its last 100 jobs until it stops. Once the details are gone,
// 'rainsql job show' prints fewer details, along with a note. Times come from each server's own
// clock.
//
// Without a leader, the commands 'nodes', 'jobs' and 'job show' print one server's copy of the
// state with a warning, and exit with status 1.
package report
