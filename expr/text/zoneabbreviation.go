package text

// abbreviations maps unambiguous time zone abbreviations to their UTC offsets in units of 15
// minutes. Ambiguous abbreviations such as CST, IST and BST are not accepted. See AmbiguousZone.
var abbreviations = map[string]int{
	"UTC": 0, "GMT": 0, "UT": 0, "UCT": 0, "Z": 0, "z": 0,
	"WET": 0, "WEST": 4, "CET": 4, "CEST": 8, "MEZ": 4, "MESZ": 8, "EET": 8, "EEST": 12,
	"EST": -20, "EDT": -16, "CDT": -20, "MST": -28, "MDT": -24, "PST": -32, "PDT": -28, "AKST": -36,
	"AKDT": -32, "HST": -40,
	"WAT": 4, "CAT": 8, "EAT": 12, "PKT": 20, "ICT": 28, "HKT": 32, "SGT": 32, "JST": 36, "KST": 36,
	"AWST": 32, "AEST": 40, "AEDT": 44, "NZST": 48, "NZDT": 52,
}

// ZoneAbbreviation returns the offset east of UTC, in microseconds, for an abbreviation such as
// CEST.
func ZoneAbbreviation(name string) (int64, bool) {
	quarters, ok := abbreviations[name]
	return int64(quarters) * 15 * 60 * microsPerSecond, ok
}

// AmbiguousZone checks whether b is a timestamp that ends in an ambiguous abbreviation, such as CST
// (Chicago or Shanghai). If so, it returns the abbreviation and one of its possible offsets.
func AmbiguousZone(b []byte) (name, offset string) {
	offsets := map[string]string{
		"CST": "-06:00", "IST": "+05:30", "BST": "+01:00", "AST": "-04:00", "ADT": "-03:00", "MSK": "+03:00",
	}
	if len(b) < 3 {
		return "", ""
	}
	name = string(b[len(b)-3:])
	offset = offsets[name]
	if _, ok := ParseTimestamp(append(b[:len(b)-3:len(b)-3], offset...)); !ok || offset == "" {
		return "", ""
	}
	return name, offset
}
