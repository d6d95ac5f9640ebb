package report

import "strings"

// DisplayReason returns the reason why a job failed or restarted, worded for users. The cluster
// state stores some reasons in the wording of the first releases, because that wording is part of
// the protocol and cannot change.
func DisplayReason(reason string) string { return releasedReasons.Replace(reason) }

var releasedReasons = strings.NewReplacer(
	"the servers that drove it were lost soon after, ", "the job's servers failed soon after starting it, ",
	"what is wanted of its job has changed", "the continuous job was paused or resumed",
	"its job has another text", "the continuous job's query was replaced",
	"another server drives it now", "the continuous job moved to another server",
	"its driver has failed", "the continuous job failed",
	"its driver was lost", "the server that ran the continuous job became unavailable",
	", the last of them: ", "; the last error was: ",
	", by the last of them its gateway was lost", "; in the last one, the coordinating server became unavailable",
	"its client is gone", "the client disconnected",
	"the server that ran it is gone, and its client has not come back by way of another",
	"the coordinating server became unavailable, and the client did not reconnect to another server",
	"the server that runs the job is gone", "the coordinating server is unavailable",
	"; rows had been handed out already, so the query cannot begin anew by itself: run it again",
	"; the query cannot be retried automatically because it has already returned rows, so run it again",
)
