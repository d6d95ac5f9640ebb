package state

// Apply stores these failure reasons in the replicated state. Do not reword them: servers of
// different versions would compute different states from the same log.
const (
	driversLostFormat     = "the servers that drove it were lost soon after, %d in a row"
	jobStateChangedReason = "what is wanted of its job has changed"
	jobReplacedReason     = "its job has another text"
	driverChangedReason   = "another server drives it now"
	driverFailedReason    = "its driver has failed"
	driverLostReason      = "its driver was lost"
	recentFailuresFormat  = "%d attempts failed within a minute, the last of them: %s"
	tooManyAttemptsFormat = "%d attempts failed, the last of them: %s"
	gatewayLostFormat     = "%d attempts failed, by the last of them its gateway was lost"
)
