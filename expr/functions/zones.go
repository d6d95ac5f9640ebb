package functions

import (
	_ "embed" // the names of the zones
	"fmt"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // one static binary: a machine need not have the zones

	"github.com/apache/arrow-go/v18/arrow"

	"maps"
	"slices"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/internal/suggest"
)

func zoneFunctions() []*Entry {
	return []*Entry{
		newEntry("timezone", "what the clocks of a time zone show at a moment, and the moment at which they show a DATETIME; also t AT TIME ZONE z", "timezone('Europe/Berlin', TIMESTAMP '2026-07-01 12:00:00Z')", "2026-07-01 14:00:00").
			addFailingOverload("STRING, TIMESTAMP -> TIMESTAMP", func(c *kernelCall) (arrow.Array, error) {
				z, t := textIn(c.args[0]), stampIn(c.args[1])
				return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return c.memo.zone.local(z(i), t(i)) })
			}).setArgumentCheck(checkZone(0)).zones("STRING, TIMESTAMP -> DATETIME", "STRING, DATETIME -> TIMESTAMP"),
		newEntry("to_utc_timestamp", "the moment at which the clocks of a time zone show that; of two the later, and what they leap over counts from before the leap", "to_utc_timestamp(TIMESTAMP '2026-07-01 14:00:00', 'Europe/Berlin')", "2026-07-01 12:00:00").
			addFailingOverload("DATETIME, STRING -> TIMESTAMP", momentsOf).setArgumentCheck(checkZone(1)).
			addFailingOverload("TIMESTAMP, STRING -> TIMESTAMP", momentsOf).setArgumentCheck(checkZone(1)).zones("DATETIME, STRING -> TIMESTAMP"),
	}
}

func momentsOf(c *kernelCall) (arrow.Array, error) {
	t, z := stampIn(c.args[0]), textIn(c.args[1])
	return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return c.memo.zone.utc(z(i), t(i)) })
}

// zones marks a function that converts between moments and wall clocks, and lists it with these signatures.
func (e *Entry) zones(signatures ...string) *Entry {
	e.zoned, e.Signatures = true, signatures
	return e
}

// checkZone finds a bad constant name of a zone before anything runs.
func checkZone(at int) func(args []Arg) (int, error) {
	return func(args []Arg) (int, error) {
		if name, ok := constantText(args[at]); ok {
			_, err := findZone(name)
			return at, err
		}
		return at, nil
	}
}

// zoneNames are those of the IANA database, as package time/tzdata holds it; a
// test compares them.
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

// ZoneName returns the name of a time zone as the IANA database has it.
func ZoneName(name string) (string, error) {
	proper, ok := zoneNames()[strings.ToLower(name)]
	if !ok {
		return "", unknownZone(name)
	}
	return proper, nil
}

// findZone loads a zone of the IANA database by its name, in any case.
func findZone(name string) (*time.Location, error) {
	proper, err := ZoneName(name)
	if err != nil {
		return nil, err
	}
	loc, err := text.Location(proper)
	if err != nil {
		return nil, fmt.Errorf("the time zone '%s' cannot be loaded: %w", proper, err)
	}
	return loc, nil
}

// cityOf has a zone for abbreviations that are none of the IANA database.
var cityOf = map[string]string{
	"PST": "America/Los_Angeles", "PDT": "America/Los_Angeles", "MDT": "America/Denver", "CST": "America/Chicago", "CDT": "America/Chicago",
	"EDT": "America/New_York", "BST": "Europe/London", "CEST": "Europe/Berlin", "MEZ": "Europe/Berlin", "MESZ": "Europe/Berlin", "EEST": "Europe/Athens",
	"IST": "Asia/Kolkata", "SGT": "Asia/Singapore", "JST": "Asia/Tokyo", "KST": "Asia/Seoul", "AEST": "Australia/Sydney", "AEDT": "Australia/Sydney",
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
		return fmt.Errorf("there is no time zone '%s': write a name of the IANA database such as '%s', or 'UTC'", name, near)
	}
	return fmt.Errorf("there is no time zone '%s': did you mean '%s'?", name, near)
}

// cachedZone is the time zone of the last row, as its name changes rarely.
type cachedZone struct {
	name string
	text.Zone
}

// enter makes z the zone called name.
func (z *cachedZone) enter(name string) error {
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

// local returns the time on the clocks of a zone at t.
func (z *cachedZone) local(name string, t arrow.Timestamp) (arrow.Timestamp, error) {
	if err := z.enter(name); err != nil {
		return 0, err
	}
	return inRange(z.Wall(t))
}

// utc is the moment at which the clocks of a zone show t, see text.Zone.
func (z *cachedZone) utc(name string, t arrow.Timestamp) (arrow.Timestamp, error) {
	if err := z.enter(name); err != nil {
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

// ZoneNames lists the time zones of AT TIME ZONE, in order.
func ZoneNames() []string { return slices.Sorted(maps.Values(zoneNames())) }

// WallClockToUTC returns a function that converts local times in a zone to UTC.
func WallClockToUTC(zone string) func(arrow.Timestamp) (arrow.Timestamp, error) {
	var z cachedZone
	return func(at arrow.Timestamp) (arrow.Timestamp, error) { return z.utc(zone, at) }
}
