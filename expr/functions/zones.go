package functions

import (
	"cmp"
	_ "embed" // for zones.txt
	"fmt"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // embedded so that the binary does not need the system's zoneinfo

	"github.com/apache/arrow-go/v18/arrow"

	"maps"
	"slices"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/internal/suggest"
)

func zoneFunctions() []*Entry {
	return []*Entry{
		newEntry("timezone",
			"converts a TIMESTAMP to local time (DATETIME) in a time zone, or a local DATETIME in that zone to a "+
				"TIMESTAMP; also written t AT TIME ZONE z",
			"timezone('Europe/Berlin', TIMESTAMP '2026-07-01 12:00:00Z')", "2026-07-01 14:00:00").
			addFailingOverload("STRING, TIMESTAMP -> TIMESTAMP", func(c *kernelCall) (arrow.Array, error) {
				z, t := textIn(c.args[0]), stampIn(c.args[1])
				return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) {
					return c.memo.zone.local(z(i), t(i))
				})
			}).setArgumentCheck(checkZone(0)).zones("STRING, TIMESTAMP -> DATETIME", "STRING, DATETIME -> TIMESTAMP"),
		newEntry("to_utc_timestamp",
			"converts a local time in a time zone to a UTC timestamp; at a daylight saving transition, "+
				"an ambiguous time resolves to the later instant, and a skipped time uses the offset from before the "+
				"transition", "to_utc_timestamp(TIMESTAMP '2026-07-01 14:00:00', 'Europe/Berlin')",
			"2026-07-01 12:00:00").
			addFailingOverload("DATETIME, STRING -> TIMESTAMP", localToUTC).setArgumentCheck(checkZone(1)).
			addFailingOverload("TIMESTAMP, STRING -> TIMESTAMP", localToUTC).setArgumentCheck(checkZone(1)).
			zones("DATETIME, STRING -> TIMESTAMP"),
	}
}

func localToUTC(c *kernelCall) (arrow.Array, error) {
	t, z := stampIn(c.args[0]), textIn(c.args[1])
	return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return c.memo.zone.utc(z(i), t(i)) })
}

// zones marks e as a function that converts between timestamps and local times. It also replaces
// the documented signatures of e.
func (e *Entry) zones(signatures ...string) *Entry {
	e.zoned, e.Signatures = true, signatures
	return e
}

// checkZone returns a function that validates a constant time zone name at planning time. The name
// is the argument with the given index.
func checkZone(at int) func(args []Arg) (int, error) {
	return func(args []Arg) (int, error) {
		if name, ok := constantText(args[at]); ok {
			_, err := findZone(name)
			return at, err
		}
		return at, nil
	}
}

// zoneList lists the IANA time zone names. A test checks that it matches package time/tzdata.
//
//go:embed zones.txt
var zoneList string

var zoneNames = sync.OnceValue(func() map[string]string {
	names := map[string]string{}
	for name := range strings.Lines(zoneList) {
		name = strings.TrimSpace(name)
		names[strings.ToLower(name)] = name
	}
	return names
})

// ZoneName returns the canonical IANA spelling of a time zone name.
func ZoneName(name string) (string, error) {
	if offset, ok := text.OffsetName(name); ok {
		return offset, nil
	}
	proper, ok := zoneNames()[strings.ToLower(name)]
	if !ok {
		return "", unknownZone(name)
	}
	return proper, nil
}

// findZone loads an IANA time zone by name, ignoring case.
func findZone(name string) (*time.Location, error) {
	proper, err := ZoneName(name)
	if err != nil {
		return nil, err
	}
	loc, err := text.Location(proper)
	if err != nil {
		return nil, fmt.Errorf("cannot load time zone '%s': %w", proper, err)
	}
	return loc, nil
}

// cityOf maps common time zone abbreviations that are not IANA names to the IANA zone to suggest
// instead.
var cityOf = map[string]string{
	"PST": "America/Los_Angeles", "PDT": "America/Los_Angeles", "MDT": "America/Denver", "CST": "America/Chicago",
	"CDT": "America/Chicago",
	"EDT": "America/New_York", "BST": "Europe/London", "CEST": "Europe/Berlin", "MEZ": "Europe/Berlin",
	"MESZ": "Europe/Berlin", "EEST": "Europe/Athens",
	"IST": "Asia/Kolkata", "SGT": "Asia/Singapore", "JST": "Asia/Tokyo", "KST": "Asia/Seoul",
	"AEST": "Australia/Sydney", "AEDT": "Australia/Sydney",
}

func unknownZone(name string) error {
	const most = 40
	if len(name) > most {
		name = name[:most] + "…"
	}
	var all, cities []string
	for line := range strings.Lines(zoneList) {
		line = strings.TrimSpace(line)
		all = append(all, line)
		cities = append(cities, line[strings.LastIndexByte(line, '/')+1:])
	}
	near := cityOf[strings.ToUpper(name)]
	if near == "" {
		near = suggest.Nearest(name, all)
	}
	if city := suggest.Nearest(strings.ReplaceAll(name, " ", "_"), cities); near == "" && city != "" {
		for i, c := range cities {
			if c == city {
				near = all[i]
				break
			}
		}
	}
	if near == "" {
		near = "Europe/Berlin"
		return fmt.Errorf("unknown time zone '%s': use an IANA name such as '%s', or 'UTC'", name, near)
	}
	return fmt.Errorf("unknown time zone '%s': did you mean '%s'?", name, near)
}

// A cachedZone caches the time zone of the previous row, because the zone rarely changes between
// rows.
type cachedZone struct {
	name string
	text.Zone
}

// load loads the named zone into z, unless it is already cached.
func (z *cachedZone) load(name string) error {
	if z.Location != nil && z.name == name {
		return nil
	}
	loc, err := findZone(name)
	if err != nil {
		return err
	}
	*z = cachedZone{strings.Clone(name), text.Zone{Location: loc}}
	return nil
}

// local converts the instant t to local time in the named zone.
func (z *cachedZone) local(name string, t arrow.Timestamp) (arrow.Timestamp, error) {
	if err := z.load(name); err != nil {
		return 0, err
	}
	return inRange(z.Wall(t))
}

// utc converts the local time t in the named zone to an instant. See text.Zone for how transitions
// are handled.
func (z *cachedZone) utc(name string, t arrow.Timestamp) (arrow.Timestamp, error) {
	if err := z.load(name); err != nil {
		return 0, err
	}
	return inRange(z.Moment(t))
}

func inRange(t arrow.Timestamp, ok bool) (arrow.Timestamp, error) {
	if !ok {
		return 0, errDateRange
	}
	return t, nil
}

// ZoneNames returns the sorted names of the time zones that AT TIME ZONE accepts.
func ZoneNames() []string { return slices.Sorted(maps.Values(zoneNames())) }

// WallClockToUTC returns a function that converts local times in a zone to UTC.
func WallClockToUTC(zone string) func(arrow.Timestamp) (arrow.Timestamp, error) {
	var z cachedZone
	return func(at arrow.Timestamp) (arrow.Timestamp, error) { return z.utc(zone, at) }
}

// truncateInNamedZone implements date_trunc(unit, t, zone).
func truncateInNamedZone(c *kernelCall) (arrow.Array, error) {
	z := &c.memo.zone
	return tryTernaryKernel(textIn, stampIn, textIn, stampOut,
		func(unit string, t arrow.Timestamp, zone string) (arrow.Timestamp, error) {
			p, err := parseUnit(unit)
			if err = cmp.Or(err, z.load(zone)); err != nil {
				return 0, err
			}
			return truncateIn(&z.Zone, p, t)
		})(c)
}

// bucketInNamedZone implements time_bucket(width, t, zone). As in DuckDB, buckets that are not
// whole days are aligned to the local midnight of the default origin.
func bucketInNamedZone(c *kernelCall) (arrow.Array, error) {
	z := &c.memo.zone
	return tryTernaryKernel(intervalIn, stampIn, textIn, stampOut,
		func(w arrow.MonthDayNanoInterval, t arrow.Timestamp, zone string) (arrow.Timestamp, error) {
			origin, err := z.utc(zone, firstMonday)
			if err != nil {
				return 0, err
			}
			if w.Nanoseconds != 0 {
				return bucketFrom(w, t, origin)
			}
			return bucketIn(&z.Zone, w, t, func(t arrow.Timestamp) (arrow.Timestamp, error) { return timeBucket(w, t) })
		})(c)
}
