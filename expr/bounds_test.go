package expr

import "testing"

// TestBounds checks the values on either side of various limits.
func TestBounds(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{`hex('\xaf\xfa\x0A'::BYTES)`, "AFFA0A"},
		{`'\xag'::BYTES`, "ERROR: expected two hexadecimal digits"},
		{"unicode(chr(55295))", "55295"},
		{"chr(55296)", "ERROR: 55296 is not a valid Unicode code point"},
		{"chr(57343)", "ERROR: 57343 is not a valid Unicode code point"},
		{"unicode(chr(57344))", "57344"},
		{"unicode(chr(1114111))", "1114111"},
		{"chr(1114112)", "ERROR: 1114112 is not a valid Unicode code point"},
		{"make_timestamp(2026, 1, 31, 23, 59, 59.5)", "2026-01-31 23:59:59.5"},
		{"make_timestamp(2026, 1, 31, 23, 59, 60.0)", "ERROR: invalid time: hour 23, minute 59, second 60"},
		{"make_timestamp(2026, 1, 31, 24, 0, 0.0)", "ERROR: invalid time: hour 24"},
		{"date_part('century', DATE '2000-12-31')", "20"},
		{"date_part('century', DATE '2001-01-01')", "21"},
		{"date_part('century', DATE '0001-01-01')", "1"},
		{"date_part('century', DATE '0001-01-01' - 1)", "-1"},
		{"date_part('millennium', DATE '2000-12-31')", "2"},
		{"date_part('millennium', DATE '0001-01-01' - 1)", "-1"},
		{"date_part('era', DATE '0001-01-01')", "1"},
		{"date_part('era', DATE '0001-01-01' - 1)", "0"},
		{"date_trunc('hour', INTERVAL '1 day 25 hours 59 minutes')", "1 day 25:00:00"},
		{"strptime('2026-01-31 10:00 Etc/GMT+5', '%Y-%m-%d %H:%M %Z')", "2026-01-31 15:00:00"},
		{"strptime('2026-01-31 10:00 Europe/Berlin!', '%Y-%m-%d %H:%M %Z!')", "2026-01-31 09:00:00"},
		{"strptime('2026-01-31 10:00 !', '%Y-%m-%d %H:%M %Z!')", "ERROR: does not match the format"},
		{"json_extract('[1,2]', '$[#-1]')", "2"},
		{"json_extract('[1,2]', '$[#0]')", "ERROR: invalid JSON path '$[#0]' at '[#0]'"},
		{"json_extract('[1,2]', '$[-2]')", "1"},
		{"json_extract('[1,2]', '$[-3]')", "NULL"},
		{"trim(repeat('ab', 50) || 'c' || repeat('ba', 50), repeat('ab', 40))", "c"},
		{"ltrim(repeat('ab', 50) || 'c', repeat('ab', 40))", "c"},
		{"length(trim(repeat('ab', 40) || 'c', repeat('xy', 40)))", "81"},
	})
}
