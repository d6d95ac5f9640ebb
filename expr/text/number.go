// Package text parses and formats values of each type. CSV, JSON, literals, CAST and query output
// all use it, so a value has the same text form everywhere.
//
// The parsers do not skip surrounding whitespace and do not allocate. They report failure with a
// boolean, which leaves the error message to the caller, who knows where the input came from. All
// functions are safe for concurrent use.
package text

import (
	"math"
	"strconv"
	"unsafe"
)

// ParseInt parses decimal digits with an optional sign. ok is false for any other input or if the
// value overflows int64.
func ParseInt(b []byte) (v int64, ok bool) {
	neg := false
	if len(b) > 0 && (b[0] == '-' || b[0] == '+') {
		neg = b[0] == '-'
		b = b[1:]
	}
	if len(b) == 0 {
		return 0, false
	}
	if len(b) > 18 {
		return parseLongInt(b, neg)
	}
	var n uint64
	for _, c := range b {
		d := c - '0'
		if d > 9 {
			return 0, false
		}
		n = n*10 + uint64(d)
	}
	if neg {
		return -int64(n), true
	}
	return int64(n), true
}

// parseLongInt parses digits with overflow checks.
func parseLongInt(b []byte, neg bool) (int64, bool) {
	limit := uint64(math.MaxInt64)
	if neg {
		limit++
	}
	var n uint64
	for _, c := range b {
		d := uint64(c - '0')
		if c < '0' || d > 9 || n > limit/10 {
			return 0, false
		}
		n = n*10 + d
		if n > limit {
			return 0, false
		}
	}
	if neg {
		return -int64(n), true
	}
	return int64(n), true
}

// pow10 holds the powers of ten that a float64 represents exactly.
var pow10 = [...]float64{
	1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11,
	1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22,
}

// ParseFloat parses a decimal number with an optional fraction and exponent. It also accepts inf,
// infinity and nan, ignoring case and with an optional sign. It returns the nearest float64, and
// reports false if the number is out of range.
func ParseFloat(b []byte) (float64, bool) {
	// Clinger's fast path: a mantissa below 2^53 and powers of ten up to 10^22 are exact in a
	// float64, so a single division is correctly rounded.
	i, n := 0, len(b)
	neg := false
	if n > 0 && (b[0] == '-' || b[0] == '+') {
		neg = b[0] == '-'
		i = 1
	}
	start := i
	var m uint64
	for i < n && b[i]-'0' <= 9 {
		m = m*10 + uint64(b[i]-'0')
		i++
	}
	digits := i - start
	frac := 0
	if i < n && b[i] == '.' {
		i++
		point := i
		for i < n && b[i]-'0' <= 9 {
			m = m*10 + uint64(b[i]-'0')
			i++
		}
		frac = i - point
		digits += frac
	}
	if digits == 0 {
		return parseNonFinite(b[start:], neg)
	}
	if i != n || digits > 19 || m >= 1<<53 {
		return parseSlowFloat(b, i)
	}
	f := float64(m) / pow10[frac]
	if neg {
		f = -f
	}
	return f, true
}

// parseSlowFloat parses numbers with many digits or an exponent. b[:i] is known to be a valid
// number without an exponent.
func parseSlowFloat(b []byte, i int) (float64, bool) {
	if i < len(b) {
		if b[i]|0x20 != 'e' {
			return 0, false
		}
		i++
		if i < len(b) && (b[i] == '-' || b[i] == '+') {
			i++
		}
		if i == len(b) {
			return 0, false
		}
		for _, c := range b[i:] {
			if c-'0' > 9 {
				return 0, false
			}
		}
	}
	f, err := strconv.ParseFloat(unsafe.String(&b[0], len(b)), 64)
	return f, err == nil
}

func parseNonFinite(b []byte, neg bool) (float64, bool) {
	switch {
	case equalFold(b, "inf"), equalFold(b, "infinity"):
		if neg {
			return math.Inf(-1), true
		}
		return math.Inf(1), true
	case equalFold(b, "nan"):
		return math.NaN(), true
	}
	return 0, false
}

// equalFold reports whether b equals the given lowercase ASCII word, ignoring case.
func equalFold(b []byte, word string) bool {
	if len(b) != len(word) {
		return false
	}
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != word[i] {
			return false
		}
	}
	return true
}

// ParseBool parses true or false, ignoring case. Type inference for files uses it.
func ParseBool(b []byte) (v, ok bool) {
	switch {
	case equalFold(b, "true"):
		return true, true
	case equalFold(b, "false"):
		return false, true
	}
	return false, false
}

// ParseBoolLoose is like ParseBool but also accepts t, f, yes, no, y, n, 1 and 0. CAST uses it.
func ParseBoolLoose(b []byte) (v, ok bool) {
	switch len(b) {
	case 1:
		switch b[0] {
		case 't', 'T', 'y', 'Y', '1':
			return true, true
		case 'f', 'F', 'n', 'N', '0':
			return false, true
		}
		return false, false
	case 2:
		return false, equalFold(b, "no")
	case 3:
		ok = equalFold(b, "yes")
		return ok, ok
	}
	return ParseBool(b)
}

// AppendInt appends the decimal form of v to dst.
func AppendInt(dst []byte, v int64) []byte {
	if uint64(v) < 1e8 {
		return appendDigits(dst, uint64(v))
	}
	return strconv.AppendInt(dst, v, 10)
}

// AppendBool appends "true" or "false" to dst.
func AppendBool(dst []byte, v bool) []byte { return strconv.AppendBool(dst, v) }

// AppendFloat formats v in the shortest form that round-trips, such as 1.0, 0.1, 1e+20, inf, -inf
// or nan. It uses an exponent for magnitudes of at least 1e16 or less than 1e-4.
func AppendFloat(dst []byte, v float64) []byte { return appendFloat(dst, v, 64) }

// AppendFloat32 is like AppendFloat but uses the shortest form that round-trips as a float32.
func AppendFloat32(dst []byte, v float32) []byte { return appendFloat(dst, float64(v), 32) }

func appendFloat(dst []byte, v float64, bits int) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, "nan"...)
	case math.IsInf(v, 1):
		return append(dst, "inf"...)
	case math.IsInf(v, -1):
		return append(dst, "-inf"...)
	}
	if abs := math.Abs(v); abs != 0 && (abs < 1e-4 || abs >= 1e16) {
		return strconv.AppendFloat(dst, v, 'e', -1, bits)
	}
	start := len(dst)
	dst = strconv.AppendFloat(dst, v, 'f', -1, bits)
	for _, c := range dst[start:] {
		if c == '.' {
			return dst
		}
	}
	return append(dst, '.', '0')
}

// IsWhole reports whether b is an integer in canonical form, without leading zeros or a plus sign.
func IsWhole(b []byte) bool {
	if len(b) > 0 && b[0] == '-' {
		b = b[1:]
	}
	if len(b) == 0 || b[0] == '0' && len(b) > 1 {
		return false
	}
	return IsDigits(b)
}

// IsDigits reports whether b contains only decimal digits.
func IsDigits(b []byte) bool {
	for _, c := range b {
		if c-'0' > 9 {
			return false
		}
	}
	return true
}

// HasNeedlessZero reports whether b has a leading zero, as in 007 or 00.5. Such a value is probably
// an identifier, and parsing it as a number would lose the zeros.
func HasNeedlessZero(b []byte) bool {
	if len(b) > 0 && (b[0] == '-' || b[0] == '+') {
		b = b[1:]
	}
	return len(b) > 1 && b[0] == '0' && b[1]-'0' <= 9
}

// FitsFloat reports whether the number b can be stored as a FLOAT without losing information. It is
// false for a number with leading zeros and for an integer that would be rounded.
func FitsFloat(b []byte) bool {
	if HasNeedlessZero(b) {
		return false
	}
	whole := b
	if b[0] == '-' || b[0] == '+' {
		whole = b[1:]
	}
	if len(whole) <= 15 || !IsDigits(whole) {
		return true
	}
	v, ok := ParseInt(b)
	return ok && v < 1<<62 && int64(float64(v)) == v
}
