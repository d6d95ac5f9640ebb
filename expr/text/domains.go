package text

import (
	"bytes"
	"encoding/hex"

	"github.com/rainsql/rainsql/expr/types"
)

// AppendCanonical parses b as a value of a domain and appends its canonical text.
func AppendCanonical(dst []byte, d types.Domain, b []byte) (_ []byte, ok bool) {
	switch d {
	case types.TimeDomain:
		us, ok := ParseTimeOfDay(b)
		return AppendTimeOfDay(dst, us), ok
	case types.UUIDDomain:
		id, ok := ParseUUID(b)
		return AppendUUID(dst, id), ok
	}
	return append(dst, b...), true
}

// ParseTimeOfDay parses a time from 00:00 to 24:00 and returns microseconds since midnight. It also
// accepts a timestamp. As in PostgreSQL, a date and a time zone are ignored.
func ParseTimeOfDay(b []byte) (us int64, ok bool) {
	b = trimRight(trimLeft(b))
	if us, rest, ok := cutLooseClock(b); ok {
		_, ok = parseLooseZone(WrittenTime{}, rest)
		return us, ok
	}
	w, ok := ParseLooseTimestamp(b)
	return int64(w.Wall) - floorDiv(int64(w.Wall), microsPerDay)*microsPerDay, ok && bytes.IndexByte(b, ':') >= 0
}

// AppendTimeOfDay formats microseconds since midnight as the canonical text of a TIME.
func AppendTimeOfDay(dst []byte, us int64) []byte { return appendClock(dst, us*1000) }

// ParseUUID parses 32 hexadecimal digits, which may be in braces and may have a hyphen after any
// group of four.
func ParseUUID(b []byte) (id [16]byte, ok bool) {
	if b = trimRight(trimLeft(b)); len(b) > 2 && b[0] == '{' && b[len(b)-1] == '}' {
		b = b[1 : len(b)-1]
	}
	for i := 0; i < len(id); i += 2 {
		if i > 0 && len(b) > 0 && b[0] == '-' {
			b = b[1:]
		}
		if len(b) < 4 {
			return id, false
		}
		if _, err := hex.Decode(id[i:], b[:4]); err != nil {
			return id, false
		}
		b = b[4:]
	}
	return id, len(b) == 0
}

// AppendUUID appends the canonical text of a UUID.
func AppendUUID(dst []byte, id [16]byte) []byte {
	dst = hex.AppendEncode(dst, id[:4])
	for i := 4; i < 10; i += 2 {
		dst = hex.AppendEncode(append(dst, '-'), id[i:i+2])
	}
	return hex.AppendEncode(append(dst, '-'), id[10:])
}
