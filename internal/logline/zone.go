package logline

import (
	"bytes"
	"strings"
	"sync"
	"time"
)

// abbreviations maps time zone abbreviations to their offsets east of UTC, written as hhmm. An
// ambiguous abbreviation maps to the zone most likely in English-language logs, but the local zone
// takes precedence if it uses that abbreviation.
var abbreviations = map[string]int{
	"UTC": 0, "GMT": 0, "UCT": 0, "WET": 0, "WEST": 100, "BST": 100, "CET": 100, "CEST": 200, "MEZ": 100, "MESZ": 200,
	"EET": 200, "EEST": 300, "MSK": 300, "TRT": 300,
	"SAST": 200, "WAT": 100, "CAT": 200, "IDT": 300, "GST": 400, "PKT": 500, "IST": 530, "NPT": 545, "WIB": 700,
	"ICT": 700, "HKT": 800, "SGT": 800, "AWST": 800, "PHT": 800, "JST": 900, "KST": 900,
	"ACST": 930, "ACDT": 1030, "AEST": 1000, "AEDT": 1100, "NZST": 1200, "NZDT": 1300,
	"NST": -330, "NDT": -230, "BRT": -300, "AST": -400, "ADT": -300, "EST": -500, "EDT": -400, "CST": -600, "CDT": -500,
	"MST": -700, "MDT": -600, "PST": -800, "PDT": -700,
	"AKST": -900, "AKDT": -800, "HST": -1000,
}

// quarterZones holds a fixed zone for every quarter-hour offset, from west to east, so that parsing
// does not allocate a zone for each timestamp.
var quarterZones = func() (list [4*2*maxZoneHours + 1]*time.Location) {
	for i := range list {
		list[i] = time.FixedZone("", (i-4*maxZoneHours)*15*60)
	}
	list[4*maxZoneHours] = time.UTC
	return list
}()

const maxZoneHours = 14 // largest offset from UTC

// fixedZone returns the zone with the given UTC offset, or nil if the offset is invalid.
func fixedZone(sign, hours, minutes int) *time.Location {
	if hours < 0 || minutes < 0 || minutes >= 60 || hours*60+minutes > maxZoneHours*60 || minutes%15 != 0 {
		return nil
	}
	return quarterZones[4*maxZoneHours+sign*(hours*4+minutes/15)]
}

// parseZone parses a zone after a timestamp, optionally preceded by a space: Z, +02:00, +0200, +02,
// UTC, CEST, GMT+02:00 or Europe/Berlin. If there is no zone, it returns the local zone and size 0.
func parseZone(text []byte) (loc *time.Location, size int) {
	rest := bytes.TrimPrefix(text, []byte{' '})
	blank := len(text) - len(rest)
	if len(rest) == 0 {
		return time.Local, 0
	}
	switch c := rest[0]; {
	case c == 'Z' && (len(rest) == 1 || blank == 0 || !isLetterOrDigit(rest[1])):
		return time.UTC, blank + 1
	case c == '+' || c == '-':
		if loc, size := numericZone(rest); loc != nil {
			return loc, blank + size
		}
	case c >= 'A' && c <= 'Z' && blank > 0 || c >= 'A' && c <= 'Z' && len(rest) > 2:
		if loc, size := namedZone(rest); loc != nil {
			return loc, blank + size
		}
	}
	return time.Local, 0
}

// numericZone parses an offset such as +02:00, +0200 or +02.
func numericZone(text []byte) (loc *time.Location, size int) {
	sign := 1
	if text[0] == '-' {
		sign = -1
	}
	if len(text) < 3 {
		return nil, 0
	}
	hours, minutes := parseNumber(text[1:3]), 0
	size = 3
	if at := size + btoi(len(text) > 3 && text[3] == ':'); len(text) >= at+2 && parseNumber(text[at:at+2]) >= 0 {
		minutes, size = parseNumber(text[at:at+2]), at+2
	}
	if len(text) > size && isLetterOrDigit(text[size]) {
		return nil, 0
	}
	return fixedZone(sign, hours, minutes), size
}

// maxZoneName is the maximum length of a zone name.
const maxZoneName = 40

func namedZone(text []byte) (*time.Location, int) {
	size, slash := 0, false
	for size < len(text) && size < maxZoneName &&
		(isLetter(text[size]) || size > 0 && slash && (text[size] == '_' || text[size] == '-') || text[size] == '/') {
		slash = slash || text[size] == '/'
		size++
	}
	if size < len(text) && (isDigit(text[size]) || text[size] == '_') {
		return nil, 0
	}
	if slash {
		return zoneNamed(string(text[:size])), size
	}
	hours, ok := abbreviations[string(text[:size])]
	if !ok {
		return nil, 0
	}
	// The zone is a name with an offset, such as GMT+02:00.
	if hours == 0 && size < len(text) && (text[size] == '+' || text[size] == '-') {
		if loc, more := numericZone(text[size:]); loc != nil {
			return loc, size + more
		}
	}
	if hours != 0 {
		if loc := localZone(string(text[:size])); loc != nil {
			return loc, size
		}
	}
	if hours < 0 {
		return fixedZone(-1, -hours/100, -hours%100), size
	}
	return fixedZone(1, hours/100, hours%100), size
}

// localZone returns a fixed zone for name if it is the abbreviation of the local zone's standard or
// daylight saving time, and nil otherwise.
func localZone(name string) *time.Location {
	for _, month := range []time.Month{time.January, time.July} {
		if own, seconds := time.Date(2026, month, 1, 0, 0, 0, 0, time.Local).Zone(); own == name {
			return fixedZone(1-2*btoi(seconds < 0), max(seconds, -seconds)/3600, max(seconds, -seconds)/60%60)
		}
	}
	return nil
}

// zones caches the zones named in logs. Unknown names map to nil.
var zones struct {
	sync.RWMutex
	loaded map[string]*time.Location
}

// maxZones limits the size of the zone cache, because logs can contain arbitrary text.
const maxZones = 1000

// zoneNamed returns the IANA time zone with the given name, or nil if it does not exist.
func zoneNamed(name string) *time.Location {
	zones.RLock()
	loc, known := zones.loaded[name]
	zones.RUnlock()
	if known {
		return loc
	}
	if !strings.HasPrefix(name, "/") {
		if found, err := time.LoadLocation(name); err == nil {
			loc = found
		}
	}
	zones.Lock()
	defer zones.Unlock()
	if zones.loaded == nil || len(zones.loaded) >= maxZones {
		zones.loaded = map[string]*time.Location{}
	}
	zones.loaded[name] = loc
	return loc
}
