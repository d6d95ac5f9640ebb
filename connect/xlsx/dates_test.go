package xlsx

import (
	"testing"
	"time"
)

// TestKindOfCode classifies number formats as written by Excel and LibreOffice.
func TestKindOfCode(t *testing.T) {
	for code, want := range map[string]dateKind{
		"General": noDate, "0.00": noDate, "#,##0 \"days\"": noDate, `0 "h"`: noDate, `0\d`: noDate,
		"[Red]0.00": noDate, "0;[Red]yyyy": noDate, `"yyyy`: noDate, "": noDate,
		"[$€-407] 0.00": noDate, "[hd]0": noDate, "@": noDate, "0_m": noDate, "[]0": noDate, "[yy]0": noDate,
		"yyyy-mm-dd": dateOnly, "DD.MM.YY": dateOnly, "mmm": dateOnly, "mm": dateOnly, "[$-409]d-mmm": dateOnly,
		"d;@": dateOnly, `d "of" mmmm`: dateOnly,
		"h:mm": timeOnly, "[h]:mm:ss": duration, "[mm]:ss": duration, "h AM/PM": timeOnly, "mm:ss.0": timeOnly,
		"[ss]": duration, "h A/P": timeOnly,
		"yyyy-mm-dd hh:mm": dateAndTime, "d.m. h AM/PM": dateAndTime, "mmm h": dateAndTime, `""yyyy`: dateOnly,
		`"x"h"y"`: timeOnly,
	} {
		if got := kindOfCode(code); got != want {
			t.Errorf("%q is of kind %v, want %v", code, got, want)
		}
	}
}

// TestDays checks that day numbers are converted to the dates that Excel displays.
func TestDays(t *testing.T) {
	for _, c := range []struct {
		kind               dateKind
		days               float64
		from1904, from1900 string
	}{
		// Day 60 is Excel's nonexistent 1900-02-29.
		{dateOnly, 0, "1904-01-01", "1899-12-31"}, {dateOnly, 1, "1904-01-02", "1900-01-01"},
		{dateOnly, 59, "1904-02-29", "1900-02-28"}, {dateOnly, 61, "1904-03-02", "1900-03-01"},
		{dateOnly, 60, "1904-03-01", "1900-02-28"},
		{dateOnly, 45_658, "2029-01-02", "2025-01-01"}, {dateOnly, 2_958_465, "", "9999-12-31"},
		{dateOnly, 2_958_466, "", ""}, {dateOnly, 2_957_003, "9999-12-31", "9995-12-30"},
		{dateOnly, 2_957_004, "", "9995-12-31"}, {dateOnly, -1, "", ""},
		{dateOnly, 45_658.25, "2029-01-02 06:00:00", "2025-01-01 06:00:00"},
		{dateAndTime, 45_658, "2029-01-02 00:00:00", "2025-01-01 00:00:00"},
		{dateAndTime, 45_658.000_011_574_1, "2029-01-02 00:00:01", "2025-01-01 00:00:01"},
		{timeOnly, 0, "00:00:00", "00:00:00"}, {timeOnly, 0.75, "18:00:00", "18:00:00"},
		{timeOnly, 1, "24:00:00", "24:00:00"}, {timeOnly, 10.5, "252:00:00", "252:00:00"},
		{timeOnly, 0.000_017_361_1, "00:00:01.5", "00:00:01.5"},
		{timeOnly, 45_658.25, "2029-01-02 06:00:00", "2025-01-01 06:00:00"},
		{timeOnly, 0.999_999_999_9, "24:00:00", "24:00:00"},
		{duration, 1000.5, "24012:00:00", "24012:00:00"}, {duration, -0.0625, "-01:30:00", "-01:30:00"},
	} {
		for since1904, want := range map[bool]string{true: c.from1904, false: c.from1900} {
			if got, _ := c.kind.format(c.days, since1904, time.Millisecond); got != want {
				t.Errorf("%v as %d, from 1904: %t: %s, not %s", c.days, c.kind, since1904, got, want)
			}
		}
	}
}

// TestStylesOfDates checks the first and last built-in style of each kind.
func TestStylesOfDates(t *testing.T) {
	for id, want := range map[int]dateKind{
		0: noDate, 13: noDate, 14: dateOnly, 17: dateOnly, 18: timeOnly, 21: timeOnly, 22: dateAndTime, 23: noDate,
		27: dateOnly, 31: dateOnly, 36: dateOnly, 37: noDate,
		44: noDate, 45: timeOnly, 47: timeOnly, 48: noDate, 50: dateOnly, 54: dateOnly, 57: dateOnly,
		58: dateOnly, 59: noDate,
	} {
		if got := builtinDates[id]; got != want {
			t.Errorf("style %d is of kind %d, not %d", id, got, want)
		}
	}
}

func TestUnescapeText(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "plain_x": "plain_x", "a_x000A_b": "a\nb", "_x0041__x0042_": "AB", "_x005F_x0041_": "_x0041_",
		"_x0041": "_x0041", "_x0041B": "_x0041B", "_x00zz_": "_x00zz_", "__x0041_": "_A", "_x0041_": "A",
		"_xD83D__xDE00_": "😀", "plain_x0041_ and_x0042_ more": "plainA andB more",
	} {
		if got := unescapeText(text); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}

func TestColumnOf(t *testing.T) {
	for reference, want := range map[string]int{
		"A1": 0, "Z99": 25, "AA1": 26, "AZ1": 51, "BA1": 52, "ZZ1": 701, "AAA1": 702, "XFD1": 16_383, "XFE1": -1,
		"1": -1, "": -1, "a1": -1,
	} {
		got, err := columnOf(reference)
		if err != nil {
			got = -1
		}
		if got != want {
			t.Errorf("%s is in column %d, not %d", reference, got, want)
		}
	}
}
