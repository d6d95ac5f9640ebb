package program

import "time"

// SetGrace overrides killDelay until the returned function is called.
func SetGrace(d time.Duration) (reset func()) {
	before := killDelay
	killDelay = d
	return func() { killDelay = before }
}
