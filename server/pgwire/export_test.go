package pgwire

import "time"

// SetPatience changes how long queries wait for clients that fetch nothing, until restore is called.
func SetPatience(d time.Duration) (restore func()) {
	before := patience
	patience = d
	return func() { patience = before }
}

// PausedBytes returns how many bytes of idle results are on disk.
func PausedBytes() int64 { return totalPausedBytes.Load() }
