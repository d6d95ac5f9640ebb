package expr

import (
	"cmp"
	"testing"
)

// TestFormats checks strptime and strftime against results from DuckDB 2.0, except where noted.
func TestFormats(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"strftime('0044-03-15 (BC)'::DATE, '%Y %y')", "-43 43"},
		{"strftime(TIMESTAMP '2024-12-30 12:34:56.789012', '%a %b %j %U %W %V %G %u %w %p %I %g %n')",
			"Mon Dec 365 52 53 01 2025 1 1 PM 12 789 789012000"},
		{"strftime(TIMESTAMP '2026-01-02 03:04:05', '%-d.%-m.%-y %-j %-H %-I %-M %-S %%')", "2.1.26 2 3 3 4 5 %"},
		{"strftime(TIMESTAMP '2026-01-02 03:04:05', '%c|%x|%X|%T')",
			"2026-01-02 03:04:05|2026-01-02|03:04:05|03:04:05"},
		// DuckDB prints the zone only for TIMESTAMPTZ, which is its equivalent of our TIMESTAMP.
		{"strftime(DATE '2026-01-02', '%Z')", "UTC"},
		{"strftime(DATE '2026-01-02', '%-a')", "ERROR: invalid format specifier %-a"},
		{"strftime(DATE '2026-01-02', '')", "ERROR: the format is empty"},

		{"strptime('12', '%I')", "1900-01-01 12:00:00"},
		{"strptime('12:00 Etc/GMT+10 2026-07-01', '%H:%M %Z %Y-%m-%d')", "2026-07-01 22:00:00"},
		{"strptime('2026-07-01 12:00 Etc/GMT-9', '%Y-%m-%d %H:%M %Z')", "2026-07-01 03:00:00"},
		{"strptime('12:00 UTC{x', '%H:%M %Z{x')", "1900-01-01 12:00:00"}, {"try_strptime('12:00 {', '%H:%M %Z{')",
			"NULL"}, {"try_strptime('2026-01-02 10:00 x05:30', '%Y-%m-%d %H:%M %z')", "NULL"},
		// Week 5 of 2026 starts on Monday, January 26.
		{"strptime('2026 2026 05 1', '%G %Y %V %u')", "2026-01-26 00:00:00"}, {"strptime('2026 032 2026', '%Y %j %G')",
			"2026-02-01 00:00:00"},
		{"strptime('2026 05', '%Y %V')",
			"ERROR: %V is an ISO week number and must be used with the ISO year %G, not %Y"},
		{"strptime('2026 2026 05 032', '%Y %G %V %j')", "ERROR: the format specifies the day in more than one way"},
		{"strptime('12 AM', '%I %p')", "1900-01-01 00:00:00"},
		{"strptime('1 PM', '%H %p')", "1900-01-01 13:00:00"},
		{"try_strptime('13 PM', '%H %p')", "NULL"},
		{"strptime('1.5', '%S.%g')", "1900-01-01 00:00:01.5"},
		{"try_strptime('1.1234', '%S.%g')", "NULL"},
		{"try_strptime('1.1234567', '%S.%f')", "NULL"},
		{"try_strptime('1.', '%S.%f')", "NULL"},
		{"strptime('1.123456789', '%S.%n')", "1900-01-01 00:00:01.123456"}, // nanoseconds are truncated
		{"strptime('10:11:12', '%T')", "1900-01-01 10:11:12"},
		{"strptime('2026   1', '%Y %m')", "2026-01-01 00:00:00"},
		{"try_strptime('20261', '%Y %m')", "NULL"},
		// Dates specified by week number or by day of the year.
		{"strptime('0', '%U')", "1899-12-31 00:00:00"},
		{"strptime('0', '%W')", "1899-12-25 00:00:00"},
		{"strptime('53', '%V')", "1900-12-31 00:00:00"},
		{"strptime('2026', '%G')", "2025-12-29 00:00:00"},
		{"strptime('2026 5', '%Y %U')", "2026-02-01 00:00:00"},
		{"strptime('2024 53 6', '%Y %U %w')", "2025-01-11 00:00:00"},
		{"strptime('2026 5 0', '%Y %W %w')", "2026-02-08 00:00:00"},
		{"strptime('2020-W53-7', '%G-W%V-%u')", "2021-01-03 00:00:00"},
		{"strptime('2026-W01-4', '%G-W%V-%u')", "2026-01-01 00:00:00"},
		{"strptime('2026 5 3', '%Y %U %d')", "2026-01-03 00:00:00"},
		{"strptime('2026 2025', '%G %Y')", "2025-01-01 00:00:00"},
		{"strptime('2024-366', '%Y-%j')", "2024-12-31 00:00:00"},
		{"try_strptime('2023-366', '%Y-%j')", "NULL"}, // DuckDB returns January 1 of the next year
		{"try_strptime('0', '%V')", "NULL"},
		{"try_strptime('54', '%U')", "NULL"},
		{"try_strptime('7', '%w')", "NULL"},
		{"try_strptime('0', '%u')", "NULL"},
		// DuckDB reports this as an error in the input rather than in the format.
		{"strptime('2026 5', '%Y %V')", "ERROR: %V is an ISO week number and must be used with the ISO year %G"},
		{"strptime('5 6', '%U %j')", "ERROR: more than one way"},
		// Time zones.
		{"strptime('2026-01-31 +01:30', '%Y-%m-%d %z')", "2026-01-30 22:30:00"},
		{"strptime('2026-07-31 europe/berlin', '%Y-%m-%d %Z')", "2026-07-30 22:00:00"},
		{"strptime('2026-03-29 02:30 Europe/Berlin', '%Y-%m-%d %H:%M %Z')", "2026-03-29 01:30:00"},
		{"strptime('2026-10-25 02:30 Europe/Berlin', '%Y-%m-%d %H:%M %Z')", "2026-10-25 01:30:00"},
		{"strptime('2026-10-25 +01 UTC', '%Y-%m-%d %z %Z')", "2026-10-24 23:00:00"},
		{"try_strptime('2026-10-25 Nowhere', '%Y-%m-%d %Z')", "NULL"},
		// Lists of formats.
		{"strptime('2026', ['%m.%Y', NULL, '%Y'])", "2026-01-01 00:00:00"},
		{"strptime('x', ['%m.%Y', '%Y'])", "ERROR: 'x' does not match the format '%m.%Y' or '%Y'"},
		{"try_strptime('x', ['%m.%Y', '%Y'])", "NULL"},
		{"strptime('2026', ['%Y', '%Q'])", "ERROR: invalid format specifier %Q"},
		{"strptime('2026', [])", "ERROR: no format"},
		{"strptime('2026', NULL)", "NULL"},
	})
}

// TestGivenByDuckDB covers cases found by differential testing against DuckDB 2.0.
func TestGivenByDuckDB(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"date_diff('week', DATE '2026-01-04', DATE '2026-01-05')", "0"},
		{"date_diff('week', DATE '2026-01-13', DATE '2026-01-01')", "-1"},
		{"date_diff('week', TIMESTAMP '2026-01-01 23:00', TIMESTAMP '2026-01-08 01:00')", "1"},
		{"date_trunc('era', DATE '2026-01-01')", "ERROR: 'era' is not a unit of time"},
		{"date_diff('timezone', DATE '2026-01-01', DATE '2026-01-01')", "ERROR: 'timezone' is not a unit of time"},
		{"isoyear(INTERVAL '1 day')", "ERROR: isoyear"},
		{"extract('week', INTERVAL '1 day')", "ERROR: this date part is not supported for INTERVAL"},
		{"year(INTERVAL '14 months')", "1"},
		{"'1_000'::INT", "1000"},
		{"'-1_0.5_0'::DECIMAL(9,2)", "-10.50"},
		{"'1e1_0'::FLOAT", "10000000000.0"},
		{"try_cast('1__0' as INT)", "NULL"},
		{"try_cast('_1' as INT)", "NULL"},
		{"try_cast('1_' as FLOAT)", "NULL"},
		{"try_cast('1_.5' as FLOAT)", "NULL"},
		{"'0x1F'::INT", "31"},
		{"'0b11'::INT8", "3"},
		{"try_cast('0xFFFFFFFFFFFFFFFF' as INT)", "NULL"},
		{"try_cast('0x-1' as INT)", "NULL"},
		{"try_cast('-0x1' as INT)", "NULL"},
		{"'9'::INTERVAL", "00:00:09"},
		{"unhex('abc')::STRING", `\x0A\xBC`},
		{`regexp_replace('2.5', '([0-9])', '<\1>', 'g')`, "<2>.<5>"},
		{`regexp_replace('2.5', '[0-9]', '<\\1>')`, `<\1>.5`},
		{`regexp_replace('x', '[0-9]', '<\1>')`, "ERROR: no group 1"},
		{`regexp_replace('x', '[0-9]', '<\q>')`, `ERROR: invalid escape \q in the replacement`},
		{`regexp_replace('x', '[0-9]', '<\')`, `ERROR: the replacement ends with a backslash`},
		{"concat([1], NULL, [2.5])", "[1.0,2.5]"},
		{"concat([], ['a'], NULL, NULL)", `["a"]`},
		{"concat('a', [1])", "a[1]"},
		{"typeof(concat(NULL, NULL))", "STRING"},
		{"reverse('e' || chr(769) || 'a')", "ae\u0301"},
		{"reverse('🇩🇪🇫🇷x')", "x🇫🇷🇩🇪"},
		{"hex(reverse('a' || chr(13) || chr(10)))", "0A0D61"},
	})
}

// TestReadZonesAndNames checks the parsing of UTC offsets and of zone, weekday and month names,
// including near misses that must be rejected.
func TestReadZonesAndNames(t *testing.T) {
	var tests []struct{ src, want string }
	for text, want := range map[string]string{
		"10:00 -05:30": "15:30:00", "10:00 +0530": "04:30:00", "10:00 +05": "05:00:00", "10:00 Z": "10:00:00",
		"10:00 -23:59": "33:59:00", "10:00 +24:00": "", "10:00 +05:60": "", "10:00 +5": "", "10:00 +05:3": "",
		"10:00 05:30": "", "10:00 ": "",
	} {
		if want == "33:59:00" {
			want = "2026-01-03 09:59:00"
		} else if want != "" {
			want = "2026-01-02 " + want
		}
		tests = append(tests, struct{ src, want string }{
			"try_strptime('2026-01-02 " + text + "', '%Y-%m-%d %H:%M %z')", cmp.Or(want, "NULL"),
		})
	}
	for text, want := range map[string]string{
		"Friday 2 January": "2026-01-02 00:00:00", "friday 2 JANUARY": "2026-01-02 00:00:00", "Fri 2 January": "NULL",
		"Friday 2 Jan": "NULL", "Freitag 2 January": "NULL", "Friday 32 January": "NULL",
	} {
		tests = append(tests, struct{ src, want string }{"try_strptime('" + text + " 2026', '%A %d %B %Y')", want})
	}
	checkConstants(t, append(tests, []struct{ src, want string }{
		{"strptime('Fri 2 Jan 2026', '%a %d %b %Y')", "2026-01-02 00:00:00"},
		{"strptime('2026-01-02 10:00:00.5', '%Y-%m-%d %H:%M:%S.%f')", "2026-01-02 10:00:00.5"},
		{"strptime('2026-01-02 10:00:00.123456789', '%Y-%m-%d %H:%M:%S.%n')", "2026-01-02 10:00:00.123456"},
		{"strptime('2026-07-01 12:00 Europe/Berlin', '%Y-%m-%d %H:%M %Z')", "2026-07-01 10:00:00"},
		{"strptime('2026-07-01 12:00 CEST', '%Y-%m-%d %H:%M %Z')", "2026-07-01 10:00:00"},
		{"strptime('12 AM', '%I %p')", "1900-01-01 00:00:00"}, {"strptime('12 pm', '%I %p')", "1900-01-01 12:00:00"},
		{"try_strptime('13 pm', '%H %p')", "NULL"}, {"try_strptime('11 xm', '%I %p')", "NULL"},
		{"strptime('68', '%y')", "2068-01-01 00:00:00"}, {"strptime('69', '%y')", "1969-01-01 00:00:00"},
	}...))
}
