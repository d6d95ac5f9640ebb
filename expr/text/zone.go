package text

import (
	"fmt"
	"math"
	"path"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

// A Zone converts between instants and local times in a time zone. It caches the most recent UTC
// offset and the period in which it applies, because consecutive rows usually fall in the same
// period. A Zone is not safe for concurrent use, and its zero value is not a valid zone.
type Zone struct {
	Location *time.Location
	from, to int64
	ahead    int64
}

// locations caches loaded time zones by name.
var locations sync.Map

// Location loads a time zone by its exact IANA name or by an offset such as +02:00. The empty
// string means UTC.
func Location(name string) (*time.Location, error) {
	if name == "" || name == "UTC" {
		return time.UTC, nil
	}
	if loc, ok := locations.Load(name); ok {
		return loc.(*time.Location), nil
	}
	if ahead, ok := parseOffset([]byte(name)); ok {
		return time.FixedZone(name, int(ahead/microsPerSecond)), nil
	}
	if name != path.Clean(name) { // each zone is cached under one name only
		return nil, fmt.Errorf("unknown time zone %s", name)
	}
	loc, err := time.LoadLocation(name)
	if err == nil {
		locations.Store(name, loc)
	}
	return loc, err
}

// OffsetName returns the canonical name, such as +02:00, of a time zone that is written as an
// offset east of UTC in hours and minutes.
func OffsetName(written string) (name string, ok bool) {
	const minute = 60 * microsPerSecond
	ahead, ok := parseOffset([]byte(written))
	if !ok || ahead%minute != 0 {
		return "", false
	}
	minutes := magnitude(ahead / minute)
	return fmt.Sprintf("%c%02d:%02d", written[0], minutes/60, minutes%60), true
}

// ZoneOf returns a Zone for a name that Location accepts, or UTC for any other name.
func ZoneOf(name string) *Zone {
	loc, err := Location(name)
	if err != nil {
		loc = time.UTC
	}
	return &Zone{Location: loc}
}

// Offset returns the zone's offset east of UTC at the given instant, in microseconds.
func (z *Zone) Offset(at arrow.Timestamp) int64 {
	us := int64(at)
	if us >= z.from && us < z.to {
		return z.ahead
	}
	t := time.UnixMicro(us).In(z.Location)
	_, seconds := t.Zone()
	start, end := t.ZoneBounds()
	z.ahead, z.from, z.to = int64(seconds)*microsPerSecond, math.MinInt64, math.MaxInt64
	if !start.IsZero() {
		z.from = start.UnixMicro()
	}
	if !end.IsZero() {
		z.to = end.UnixMicro()
	}
	return z.ahead
}

// Wall returns the local time at the given instant. ok is false on overflow.
func (z *Zone) Wall(at arrow.Timestamp) (wall arrow.Timestamp, ok bool) {
	ahead := z.Offset(at)
	wall = at + arrow.Timestamp(ahead)
	return wall, (wall < at) == (ahead < 0)
}

// Moment returns the instant that corresponds to the given local time. As in DuckDB and ICU, an
// ambiguous time resolves to the later instant, and a skipped time uses the offset from before the
// transition.
func (z *Zone) Moment(wall arrow.Timestamp) (arrow.Timestamp, bool) {
	early, late, which, ok := z.candidates(wall)
	switch which {
	case bothFit:
		return max(early, late), ok
	case lateFits:
		return late, ok
	}
	return early, ok
}

// FirstMoment returns the earliest instant whose local time is at or after the given one. It is
// used to find the start of a day.
func (z *Zone) FirstMoment(wall arrow.Timestamp) (arrow.Timestamp, bool) {
	early, late, which, ok := z.candidates(wall)
	switch which {
	case bothFit:
		return min(early, late), ok
	case lateFits:
		return late, ok
	case earlyFits:
		return early, ok
	}
	z.Offset(late) // "late" precedes the transition, so this call sets z.to to the transition time
	return arrow.Timestamp(z.to), ok
}

const (
	neitherFits = iota
	earlyFits
	lateFits
	bothFit
)

// candidates converts a local time to two instants, using the offsets in effect a day earlier and a
// day later. It reports which of them convert back to the same local time.
func (z *Zone) candidates(wall arrow.Timestamp) (early, late arrow.Timestamp, which int, ok bool) {
	if z.Location == time.UTC {
		return wall, wall, bothFit, true
	}
	if wall < math.MinInt64+2*microsPerDay || wall > math.MaxInt64-2*microsPerDay {
		return 0, 0, neitherFits, false
	}
	// UTC offsets are less than a day, so these two offsets bracket any relevant transition.
	before, after := z.Offset(wall-microsPerDay), z.Offset(wall+microsPerDay)
	early, late = wall-arrow.Timestamp(before), wall-arrow.Timestamp(after)
	if z.Offset(early) == before {
		which |= earlyFits
	}
	if z.Offset(late) == after {
		which |= lateFits
	}
	return early, late, which, true
}

// appendIn formats t as a local time with its offset, as in 2026-07-01T00:00:00+02:00. If the
// offset includes seconds, as is common before 1900, it uses UTC instead because the format cannot
// express such an offset.
func appendIn(dst []byte, t arrow.Timestamp, zone string) []byte {
	loc, err := Location(zone)
	if err != nil || loc == time.UTC {
		return AppendTimestamp(dst, t)
	}
	_, ahead := time.UnixMicro(int64(t)).In(loc).Zone()
	if ahead%60 != 0 {
		return AppendTimestamp(dst, t)
	}
	dst = AppendDatetime(dst, t+arrow.Timestamp(ahead)*microsPerSecond)
	sign := byte('+')
	if ahead < 0 {
		sign, ahead = '-', -ahead
	}
	dst = appendTwo(append(dst, sign), ahead/3600)
	return appendTwo(append(dst, ':'), ahead/60%60)
}
