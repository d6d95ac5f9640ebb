package logs

import (
	"io/fs"
	"time"

	"github.com/rainsql/rainsql/internal/logline"
)

// A timeWindow selects lines by timestamp. The lines of a file need not be in time order, because a
// clock may have been wrong, or the file may collect lines from many machines.
type timeWindow struct {
	since, until time.Time // inclusive bounds; zero means unbounded
	near         time.Time // the file's modification time, used to infer the year if a timestamp has none
}

// timeFromMicros converts a timestamp in a request to a time.Time. It returns the zero time for 0.
func timeFromMicros(micros int64) time.Time {
	if micros == 0 {
		return time.Time{}
	}
	return time.UnixMicro(micros)
}

// isUnbounded reports whether the window includes every line.
func (w timeWindow) isUnbounded() bool { return w.since.IsZero() && w.until.IsZero() }

// contains reports whether t is within the window.
func (w timeWindow) contains(t time.Time) bool {
	return !t.Before(w.since) && (w.until.IsZero() || !t.After(w.until))
}

// containsLine reports whether a line is within the time window. The result named known is false if
// the line has no timestamp.
func (w timeWindow) containsLine(line []byte) (in, known bool) {
	t, ok := logline.Time(line, w.near)
	return ok && w.contains(t), ok
}

// maxClockSkew is how far the timestamps in a file may be ahead of the local clock. The writer's
// clock may be wrong or may use another time zone.
const maxClockSkew = 24 * time.Hour

// isTooOld reports whether a file was last written so long before the time window that there is no
// need to read it.
func (w timeWindow) isTooOld(info fs.FileInfo) bool {
	return info.ModTime().Add(maxClockSkew).Before(w.since)
}
