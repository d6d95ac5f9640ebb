package queryjobs

import (
	"strings"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
)

// Released versions identify a few outcomes only by their text, in the Raft log and in their
// answers. These texts are part of the protocol: do not reword them, and give new outcomes an error
// kind.
const (
	// rowsSentNote ends the logged error of a job that gets no further attempt.
	rowsSentNote = "; rows had been handed out already, so the query cannot begin anew by itself: run it again"
	// storeClosedReason ends the error of a query whose server, of version 8c8329c or before, was
	// stopped.
	storeClosedReason = "the file store is closed"
	// gatewayGoneReason is reported as a failure of the query by workers of release 993fb5a.
	gatewayGoneReason = "the server that runs the job is gone"
)

// failedAfterSendingRows reports whether a job could not be retried because it had sent rows.
func failedAfterSendingRows(j *state.Job) bool {
	return j.Status == state.Failed && strings.HasSuffix(j.Reason, rowsSentNote)
}

// endedForLackOfClient reports whether a job was ended only because its client seemed to be gone.
func endedForLackOfClient(j *state.Job) bool {
	return j.Status == state.Cancelled && (j.Reason == errClientGone.Error() || j.Reason == schedule.ClientGoneReason)
}

// IsShutdownFailure reports whether a job has failed only because a server of an early version was
// stopped.
func IsShutdownFailure(status, reason string) bool {
	return status == state.Failed.String() && strings.HasSuffix(reason, storeClosedReason)
}

// correctShutdownFailure reclassifies the failures that earlier releases blame on the query
// although a server has stopped, so that they are retried during a rolling upgrade.
func correctShutdownFailure(end *api.PartOver) *api.PartOver {
	reason := end.GetReason()
	if end.GetEnd() == api.PartEnd_QUERY &&
		(strings.HasSuffix(reason, storeClosedReason) || reason == gatewayGoneReason) {
		end.End = api.PartEnd_SURROUNDINGS
	}
	return end
}
