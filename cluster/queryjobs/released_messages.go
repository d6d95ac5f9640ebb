package queryjobs

import (
	"strings"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
)

// Released versions identify a few outcomes only by their message text, both in the Raft log and in
// responses. These strings are part of the protocol, so do not reword them. Use an error kind for
// any new outcome.
const (
	// rowsSentNote is the suffix of the logged error for a job that cannot be retried because it
	// has sent rows.
	rowsSentNote = "; rows had been handed out already, so the query cannot begin anew by itself: run it again"
	// storeClosedReason is the suffix of the error that a query gets when a server running version
	// 8c8329c or earlier shuts down.
	storeClosedReason = "the file store is closed"
	// gatewayGoneReason is the message for a gateway that is gone. Workers running release 993fb5a
	// report it as a query error.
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

// IsShutdownFailure reports whether a job failed only because a server running an older version
// shut down.
func IsShutdownFailure(status, reason string) bool {
	return status == state.Failed.String() && strings.HasSuffix(reason, storeClosedReason)
}

// correctShutdownFailure reclassifies a server shutdown as a server failure, so that the job is
// retried during a rolling upgrade. Earlier releases report a shutdown as a query error.
func correctShutdownFailure(end *api.PartOver) *api.PartOver {
	reason := end.GetReason()
	if end.GetEnd() == api.PartEnd_QUERY &&
		(strings.HasSuffix(reason, storeClosedReason) || reason == gatewayGoneReason) {
		end.End = api.PartEnd_SURROUNDINGS
	}
	return end
}
