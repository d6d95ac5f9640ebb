package functions

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

func dateFormatFunctions() []*Entry {
	return []*Entry{
		newEntry("strptime", "parses a string as a timestamp using a format such as %Y-%m-%d %H:%M:%S, "+
			"or the first matching format in a list", "strptime('31.01.2026', '%d.%m.%Y')", "2026-01-31 00:00:00").
			addFailingOverload("STRING, STRING -> TIMESTAMP", readTimes(false, oneFormat)).
			setArgumentCheck(checkReading).
			addFailingOverload("STRING, LIST<STRING> -> TIMESTAMP", readTimes(false, listOfFormats)).
			setArgumentCheck(checkReading),
		newEntry("try_strptime", "like strptime, but returns NULL if the string does not match the format",
			"try_strptime('x', '%Y')", "NULL").
			addFailingOverload("STRING, STRING -> TIMESTAMP", readTimes(true, oneFormat)).
			setArgumentCheck(checkReading).
			addFailingOverload("STRING, LIST<STRING> -> TIMESTAMP", readTimes(true, listOfFormats)).
			setArgumentCheck(checkReading),
		newEntry("strftime", "formats a date or timestamp as a string",
			"strftime(DATE '2026-01-31', '%d.%m.%y')", "31.01.26").
			addFailingOverload("TIMESTAMP, STRING -> STRING", printTimes).setArgumentCheck(checkFormat),
	}
}

// noZone is the location used for a DATETIME, for which %z and %Z print nothing.
var noZone = time.FixedZone("", 0)

func printTimes(c *kernelCall) (arrow.Array, error) {
	t, form := stampIn(c.args[0]), textIn(c.args[1])
	zone := text.ZoneOf(c.args[0].zone).Location
	if dt, ok := c.args[0].Arr.DataType().(*arrow.TimestampType); ok && dt.TimeZone == "" {
		zone = noZone
	}
	if times := fixed[int64](c.args[0]); c.n > 1 && c.args[1].IsConstant && times.mask != 0 && times.None() {
		if f, err := c.format(form(0)); err == nil && !f.hasFractions() {
			return printSeconds(c, times.v, zone, f)
		}
	}
	// Consecutive rows usually have the same format, and in logs often the same second.
	var (
		buf          []byte
		f            *timeFormat
		format       string
		hasFractions bool
		second       int64
	)
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		at := time.UnixMicro(int64(t(i)))
		if next := form(i); f == nil || next != format {
			if f, err = c.format(next); err != nil {
				return nil, err
			}
			format = next
			hasFractions = f.hasFractions()
		} else if !hasFractions && at.Unix() == second {
			return buf, nil
		}
		buf, second = appendTime(buf[:0], at.In(zone), f.parts), at.Unix()
		return buf, nil
	})
}

// printSeconds formats timestamps with a format that has no fractions of a second. Consecutive rows
// in the same second are formatted only once.
func printSeconds(c *kernelCall, times []int64, zone *time.Location, f *timeFormat) (arrow.Array, error) {
	b := vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	var buf []byte
	for from, to, runs := 0, 0, 0; from < len(times); from, runs = to, runs+1 {
		if runs%rowsPerStopCheck == 0 && c.env.IsStopped() {
			b.Release()
			return nil, ErrStopped
		}
		at := time.UnixMicro(times[from])
		start := uint64(times[from]) - uint64(at.Nanosecond()/1000)
		nearLimit := times[from] > math.MaxInt64-usSecond || times[from] < math.MinInt64+usSecond
		for to = from + 1; to < len(times) && !nearLimit && uint64(times[to])-start < usSecond; {
			to++
		}
		buf = appendTime(buf[:0], at.In(zone), f.parts)
		if b.Append(buf); c.memoryError() != nil {
			b.Release()
			return nil, c.memoryError()
		}
		b.Repeat(to - from - 1)
	}
	return b.Finish(), nil
}

func (f *timeFormat) hasFractions() bool {
	return slices.ContainsFunc(f.parts, func(p formatPart) bool { return strings.IndexByte("fgn", p.spec) >= 0 })
}

// A timeFormat is a parsed strftime or strptime format.
type timeFormat struct {
	parts  []formatPart
	unread error // set if the format is valid for printing but not for parsing
}

// A formatPart is either literal text or a format specifier.
type formatPart struct {
	text  string
	spec  byte
	short bool // omit leading zeros, as in %-d
}

var errFormat = errors.New("valid specifiers are %Y, %y, %m, %d, %H, %I, %M, %S, %f, %g, %n, %p, %a, %A, %b, %B, %j, " +
	"%w, %u, %U, %W, %V, %G, %z, %Z, %c, %x, %X, %T, %%, %-d, %-m, %-y, %-j, %-H, %-I, %-M and %-S")

// formatsOf maps shorthand specifiers to the formats that they expand to.
var formatsOf = map[byte]string{'c': "%Y-%m-%d %H:%M:%S", 'x': "%Y-%m-%d", 'X': "%H:%M:%S", 'T': "%H:%M:%S"}

// parseFormat splits a format into literal text and specifiers.
func parseFormat(format string) (*timeFormat, error) {
	if format == "" {
		return nil, errors.New("the format is empty")
	}
	var parts []formatPart
	for format != "" {
		text, rest, found := strings.Cut(format, "%")
		if text != "" {
			parts = append(parts, formatPart{text: text})
		}
		if !found {
			break
		}
		p := formatPart{}
		if p.short = strings.HasPrefix(rest, "-"); p.short {
			rest = rest[1:]
		}
		if rest == "" {
			return nil, fmt.Errorf("the format ends with an incomplete specifier: %w", errFormat)
		}
		p.spec, format = rest[0], rest[1:]
		switch {
		case p.short && strings.IndexByte("dmyjHIMS", p.spec) < 0:
			return nil, fmt.Errorf("invalid format specifier %%-%c: %w", p.spec, errFormat)
		case p.spec == '%':
			parts = append(parts, formatPart{text: "%"})
			continue
		case formatsOf[p.spec] != "":
			inner, err := parseFormat(formatsOf[p.spec])
			if err != nil {
				return nil, err
			}
			parts = append(parts, inner.parts...)
			continue
		case strings.IndexByte("YymdHIMSfgpaAbhBjwuUWVGzZn", p.spec) < 0:
			return nil, fmt.Errorf("invalid format specifier %%%c: %w", p.spec, errFormat)
		}
		parts = append(parts, p)
	}
	return &timeFormat{parts, checkReadableFormat(parts)}, nil
}

// checkFormat validates a constant format at planning time.
func checkFormat(args []Arg) (int, error) {
	if f, ok := constantText(args[1]); ok {
		_, err := parseFormat(f)
		return 1, err
	}
	return 0, nil
}

// format parses a format and caches the result for later rows.
func (c *kernelCall) format(text string) (*timeFormat, error) {
	const most = 64
	m := c.memo
	if f, ok := m.formats[text]; ok {
		return f, nil
	}
	const partBytes = 200 // approximate memory per format character, for parsing and output
	if err := c.requestMemory(partBytes * len(text)); err != nil {
		return nil, err
	}
	text = strings.Clone(text) // copy, because the cached format outlives the batch that owns the string
	f, err := parseFormat(text)
	if err != nil {
		return nil, err
	}
	if m.formats == nil || len(m.formats) >= most {
		m.formats = map[string]*timeFormat{}
	}
	m.formats[text] = f
	return f, nil
}

func appendTime(dst []byte, t time.Time, parts []formatPart) []byte {
	for _, p := range parts {
		if p.spec == 0 {
			dst = append(dst, p.text...)
			continue
		}
		number := func(v, width int) {
			if p.short {
				width = 1
			}
			s := strconv.Itoa(v)
			for v >= 0 && len(s) < width {
				dst, width = append(dst, '0'), width-1
			}
			dst = append(dst, s...)
		}
		switch p.spec {
		case 'Y':
			number(t.Year(), 4)
		case 'y':
			number(max(t.Year()%100, -t.Year()%100), 2)
		case 'G':
			y, _ := t.ISOWeek()
			number(y, 4)
		case 'm':
			number(int(t.Month()), 2)
		case 'd':
			number(t.Day(), 2)
		case 'H':
			number(t.Hour(), 2)
		case 'I':
			number((t.Hour()+11)%12+1, 2)
		case 'M':
			number(t.Minute(), 2)
		case 'S':
			number(t.Second(), 2)
		case 'f':
			number(t.Nanosecond()/1000, 6)
		case 'g':
			number(t.Nanosecond()/1_000_000, 3)
		case 'n':
			number(t.Nanosecond(), 9)
		case 'p':
			dst = append(dst, map[bool]string{true: "PM", false: "AM"}[t.Hour() >= 12]...)
		case 'a':
			dst = append(dst, t.Weekday().String()[:3]...)
		case 'A':
			dst = append(dst, t.Weekday().String()...)
		case 'b', 'h':
			dst = append(dst, t.Month().String()[:3]...)
		case 'B':
			dst = append(dst, t.Month().String()...)
		case 'j':
			number(t.YearDay(), 3)
		case 'w':
			number(int(t.Weekday()), 1)
		case 'u':
			number(int(t.Weekday()+6)%7+1, 1)
		case 'U':
			number((t.YearDay()+6-int(t.Weekday()))/7, 2)
		case 'W':
			number((t.YearDay()+6-int(t.Weekday()+6)%7)/7, 2)
		case 'V':
			_, w := t.ISOWeek()
			number(w, 2)
		case 'z':
			if t.Location() != noZone {
				dst = appendOffset(dst, t)
			}
		case 'Z':
			name, _ := t.Zone()
			dst = append(dst, name...)
		}
	}
	return dst
}

// appendOffset appends the UTC offset of t, such as +02 or +05:30.
func appendOffset(dst []byte, t time.Time) []byte {
	if _, ahead := t.Zone(); ahead%3600 == 0 {
		return t.AppendFormat(dst, "-07")
	}
	return t.AppendFormat(dst, "-07:00")
}
