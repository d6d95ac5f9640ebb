package infer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// describeGuess formats everything that is known about a column: its type, date format, exception
// and parsing advice.
func describeGuess(g ColumnGuess, advice *ParsingAdvice) string {
	out := g.Type().String()
	add := func(is bool, format string, args ...any) {
		if is {
			out += fmt.Sprintf(format, args...)
		}
	}
	add(g.Spelling() != 0, ", dates %v", g.Spelling())
	add(g.HasType() && g.Type().Kind == types.String, ", more than text")
	add(g.HasUnusualDates() != (g.Spelling() != 0), ", unusual dates %t", g.HasUnusualDates())
	add(!g.Seen(), ", without a value")
	add(g.LosesDigits(), ", loses digits")
	if value, t, alone, ok := g.Exception(); ok {
		add(true, ", %v but for %q, alone %t", t, value, alone)
	}
	if a := advice; a != nil {
		add(true, "; %s", a.Holds)
		add(a.Example != "", " such as %s", a.Example)
		add(a.Reads != "", ": %s gives %v", a.ExpressionWithNotes("x"), a.Type)
		add(a.Plain, ", plainly")
		add(a.Null != "", ", NULL for %q", a.Null)
	}
	return out
}

// TestWholeGuesses checks the complete inference results for sample columns. In files with two
// columns, the values in one column can determine the decimal separator of the other.
func TestWholeGuesses(t *testing.T) {
	for _, tt := range []struct{ file, want string }{
		{"1 2 -3", `INT`},
		{"1 2.5", `FLOAT`},
		{"1 +2", `STRING`},
		{"+1 2.5", `FLOAT`},
		{"1 9007199254740993", `INT`},
		{"9007199254740993 2.5", `STRING`},
		{"1 99999999999999999999", `DECIMAL(38,0)`},
		{"99999999999999999999 2.5", `STRING`},
		{"99999999999999999999999999999999999999", `DECIMAL(38,0)`},
		{"999999999999999999999999999999999999999", `STRING; numbers such as 999999999999999999999999999999999999999: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"007 1", `STRING`},
		{"0.12345678901234567890123", `FLOAT`},
		{"1e5 nan inf -Infinity", `FLOAT`},
		{"true False", `BOOL`},
		{"true 1", `STRING`},
		{"t f", `STRING`},
		{"2026-01-02 2026-01-02T03:04:05Z", `TIMESTAMP`},
		{"2026-01-02 5", `STRING`},
		{"2026-02-30", `STRING`},
		{"2026-01-02T03:04:05.1234567Z", `TIMESTAMP, loses digits`},
		{"2026-01-02T03:04:05.123456Z", `TIMESTAMP`},
		{"", `STRING, without a value`},
		{"_ 1", `INT`},
		{"13.02.2026 1.3.2026", `DATE, dates d.m.y`},
		{"01.02.2026", `STRING, dates d.m.y, more than text; dates that could be %d.%m.%Y or %m.%d.%Y: strptime(x, '%d.%m.%Y') if the day comes first gives TIMESTAMP`},
		{"01/02/2026 13/02/2026", `DATE, dates d/m/y`},
		{"01/02/2026 02/13/2026", `DATE, dates m/d/y`},
		{"01/02/2026 03/04/2026", `STRING, dates d/m/y, more than text; dates that could be %d/%m/%Y or %m/%d/%Y: strptime(x, '%d/%m/%Y') if the day comes first gives TIMESTAMP`},
		{"13/02/2026 02/13/2026", `STRING, unusual dates true`},
		{"2026/01/02", `DATE, dates y/m/d`},
		{"13.02.2026_10:20 13.02.2026_1:20", `TIMESTAMP, dates d.m.y`},
		{"13.02.2026 13.02.2026_10:20:30", `TIMESTAMP, dates d.m.y`},
		{"13.02.26 1.3.26", `STRING; dates such as 13.02.26: strptime(x, '%d.%m.%y') gives TIMESTAMP`},
		{"01/02/26", `STRING; dates that could be %d/%m/%y or %m/%d/%y: strptime(x, '%d/%m/%y') if the day comes first gives TIMESTAMP`},
		{"26/01/02", `STRING; dates that could be %d/%m/%y or %y/%m/%d: strptime(x, '%d/%m/%y') if the day comes first gives TIMESTAMP`},
		{"26-01-13", `STRING; dates that could be %d-%m-%y or %y-%m-%d: strptime(x, '%d-%m-%y') if the day comes first gives TIMESTAMP`},
		{"13.02.26_10:20", `STRING; dates such as 13.02.26 10:20: strptime(x, '%d.%m.%y %H:%M') gives TIMESTAMP`},
		{"13.02.26x", `STRING`},
		{"1.2.3.26", `STRING`},
		{"13.02.2026_10:20:30,5 13.02.2026_10:20:30,123", `STRING; dates such as 13.02.2026 10:20:30,5: strptime(x, '%d.%m.%Y %H:%M:%S,%f') gives TIMESTAMP`},
		{"13.02.2026_1:05_PM 13.02.2026_11:05_am", `TIMESTAMP, dates d.m.y`},
		{"13.02.2026_1:05_PMx", `STRING`},
		{"10:20 9:05", `STRING; times such as 10:20: x::INTERVAL gives INTERVAL, plainly`},
		{"10:20:30,5", `STRING; times such as 10:20:30,5: replace(x, ',', '.')::INTERVAL gives INTERVAL`},
		{"1:20_PM", `STRING`},
		{"1:20PM", `STRING`},
		{"10:2", `STRING`},
		{"10:2a", `STRING`},
		{"100:20", `STRING`},
		{"10:20 n/a 10:30 10:40 10:50", `STRING; times such as 10:20: TRY_CAST(x AS INTERVAL) gives INTERVAL, plainly, NULL for "n/a"`},
		{"2_Jan_2026 13_Feb_2026", `DATE, dates d b y`},
		{"02-Jan-2026", `DATE, dates d-b-y`},
		{"02-Jan-26", `STRING; dates such as 02-Jan-26: strptime(x, '%d-%b-%y') gives TIMESTAMP`},
		{"January_2,_2026 May_3,_2026", `STRING; dates such as January 2, 2026: strptime(x, ['%B %d, %Y', '%b %d, %Y']) gives TIMESTAMP`},
		{"Mon,_05_Jan_2026_10:20:30_+0100", `STRING; dates such as Mon, 05 Jan 2026 10:20:30 +0100: strptime(x, '%a, %d %b %Y %H:%M:%S %z') gives TIMESTAMP`},
		{"Monday,_5_January_2026", `STRING; dates such as Monday, 5 January 2026: strptime(x, '%A, %d %B %Y') gives TIMESTAMP`},
		{"Jan_2026", `STRING`},
		{"2026_Jan_13", `STRING; dates such as 2026 Jan 13: strptime(x, '%Y %b %d') gives TIMESTAMP`},
		{"2026.13.1", `STRING`},
		{"2026.1.13_10:20", `TIMESTAMP, dates y.m.d`},
		{"2_Jan_Feb_2026", `STRING`},
		{"13/Feb/2026:10:20:30_+0100", `STRING`},
		{"123_Jan_2026", `STRING`},
		{"2_Jan_2026_2026", `STRING`},
		{"2_Jan_2026_5", `STRING`},
		{"2_Foo_2026", `STRING`},
		{"2_Jan_2026_10:20_11:20", `STRING`},
		{"2_Jan_2026_+0100", `STRING`},
		{"3._März_2026 4._Mai_2026", `STRING; dates such as 3. März 2026: make_date(regexp_extract(x, '\d{4}')::INT, list_position(['jan', 'feb', 'mär', 'apr', 'mai', 'jun', 'jul', 'aug', 'sep', 'okt', 'nov', 'dez'], left(lower(regexp_extract(x, '\pL{3,}')), 3)), regexp_extract(x, '\d+')::INT) gives DATE`},
		{"3._Mai_2026", `STRING; dates such as 3. Mai 2026: make_date(regexp_extract(x, '\d{4}')::INT, list_position(['jan', 'feb', 'mär', 'apr', 'mai', 'jun', 'jul', 'aug', 'sep', 'okt', 'nov', 'dez'], left(lower(regexp_extract(x, '\pL{3,}')), 3)), regexp_extract(x, '\d+')::INT) gives DATE`},
		{"3_de_mayo_de_2026", `STRING; dates such as 3 de mayo de 2026: make_date(regexp_extract(x, '\d{4}')::INT, list_position(['ene', 'feb', 'mar', 'abr', 'may', 'jun', 'jul', 'ago', 'sep', 'oct', 'nov', 'dic'], left(lower(regexp_extract(x, '\pL{3,}')), 3)), regexp_extract(x, '\d+')::INT) gives DATE`},
		{"3_maart_2026", `STRING; dates such as 3 maart 2026: make_date(regexp_extract(x, '\d{4}')::INT, list_position(['jan', 'feb', 'maa', 'apr', 'mei', 'jun', 'jul', 'aug', 'sep', 'okt', 'nov', 'dec'], left(lower(regexp_extract(x, '\pL{3,}')), 3)), regexp_extract(x, '\d+')::INT) gives DATE`},
		{"3_März_26", `STRING`},
		{"123_März_2026", `STRING`},
		{"3_März_2026 n/a 4_März_2026 5_März_2026 6_März_2026",
			`STRING; dates such as 3 März 2026: make_date(TRY_CAST(regexp_extract(x, '\d{4}') AS INT), list_position(['jan', 'feb', 'mär', 'apr', 'mai', 'jun', 'jul', 'aug', 'sep', 'okt', 'nov', 'dez'], left(lower(regexp_extract(x, '\pL{3,}')), 3)), TRY_CAST(regexp_extract(x, '\d+') AS INT)) gives DATE, NULL for "n/a"`},
		{"3_März_2026 13.02.2026", `STRING, unusual dates true; dates such as 3 März 2026`},
		{"13.02.2026 2026-01-02", `STRING, unusual dates true; dates such as 13.02.2026: strptime(x, ['%d.%m.%Y', '%Y-%m-%d']) gives TIMESTAMP`},
		{"13.02.2026 2026-01-02T03:04:05Z", `STRING, unusual dates true; dates such as 13.02.2026: coalesce(TRY_CAST(x AS TIMESTAMP), try_strptime(x, '%d.%m.%Y')) gives TIMESTAMP`},
		{"13.02.26 2026-01-02", `STRING; dates such as 13.02.26: strptime(x, ['%d.%m.%y', '%Y-%m-%d']) gives TIMESTAMP`},
		{"13.02.26 2026-01-02T03:04:05Z", `STRING; dates such as 13.02.26: coalesce(TRY_CAST(x AS TIMESTAMP), try_strptime(x, '%d.%m.%y')) gives TIMESTAMP`},
		{"2,5 1", `STRING, more than text; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1.234,5", `STRING, more than text; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1,234.5", `STRING; numbers with commas: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"1,234,567 1", `STRING; numbers with commas: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"1.234.567", `STRING; numbers with periods as thousands separators: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1,234", `STRING; numbers with commas: replace(x, ',', '')::FLOAT if the commas are thousands separators gives FLOAT`},
		{"1,234 2,5", `STRING, more than text; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1,234 5.5", `STRING; numbers with commas: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"1.234 2,5", `STRING; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1.234 1,234", `STRING; numbers with ambiguous commas and periods such as 1,234`},
		{"1.234 5_€", `STRING; numbers such as 5 €: translate(x, ', €', '')::FLOAT if the periods are decimal points gives FLOAT`},
		{"1.5 2,5", `STRING; numbers with a mix of decimal commas and decimal points such as 2,5`},
		{"1.5_€ 2,5", `STRING; numbers with a mix of decimal commas and decimal points such as 1.5 €`},
		{"1,234|2,5", `STRING; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1.234|2,5", `FLOAT; numbers with periods that may be thousands separators (other columns use decimal commas): replace(x, '.', '')::FLOAT gives FLOAT`},
		{"1.234 5|2,5", `FLOAT; numbers with periods that may be thousands separators (other columns use decimal commas): replace(x, '.', '')::FLOAT gives FLOAT`},
		{"1,234|2.5", `STRING; numbers with commas: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"1,234|2.5 2,5", `STRING; numbers with commas: replace(x, ',', '')::FLOAT if the commas are thousands separators gives FLOAT`},
		{"1'234 5", `STRING; numbers such as 1'234: translate(x, ',''', '')::FLOAT gives FLOAT`},
		{"1_234_567,5", `STRING; numbers such as 1 234 567,5: translate(x, ',. ', '.')::FLOAT gives FLOAT`},
		{"1_234.5 1", `STRING; numbers such as 1 234.5: translate(x, ', ', '')::FLOAT gives FLOAT`},
		{"1\u00a0234 5", `STRING; numbers such as 1 234: translate(x, ',' || chr(160), '')::FLOAT gives FLOAT`},
		{"1_23", `STRING`},
		{"0,5 12,", `STRING`},
		{"0,234", `STRING, more than text; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1234,567", `STRING, more than text; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1234,567,890", `STRING`},
		{"1,23,456", `STRING`},
		{"1,234.567,8", `STRING`},
		{"1.2.3.4", `STRING`},
		{"1.234.567.890", `STRING`},
		{"01,5", `STRING`},
		{",5 1,5", `STRING`},
		{"5_€ -7_€", `STRING; numbers such as 5 €: translate(x, ', €', '')::FLOAT gives FLOAT`},
		{"$5 -$7", `STRING; numbers such as $5: translate(x, ',$', '')::FLOAT gives FLOAT`},
		{"5% 7.5%", `STRING; numbers such as 5%: translate(x, ',%', '')::FLOAT gives FLOAT`},
		{"EUR_5", `STRING; numbers such as EUR 5: translate(x, ',EUR ', '')::FLOAT gives FLOAT`},
		{"5_kr -6_kr", `STRING; numbers such as 5 kr: translate(x, ', kr', '')::FLOAT gives FLOAT`},
		{"_5", `STRING; numbers such as  5: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"3_août_2026", `STRING; dates such as 3 août 2026: make_date(regexp_extract(x, '\d{4}')::INT, list_position(['janv', 'févr', 'mars', 'avri', 'mai', 'juin', 'juil', 'août', 'sept', 'octo', 'nove', 'déce'], left(lower(regexp_extract(x, '\pL{3,}')), 4)), regexp_extract(x, '\d+')::INT) gives DATE`},
		{"12:00:00.5", `STRING; times such as 12:00:00.5: x::INTERVAL gives INTERVAL, plainly`},
		{"12:00:00.", `STRING`},
		{"9:05+0100", `STRING`},
		{"2026-1-2", `DATE, dates y-m-d`},
		{"13.02.2026_9:05_pm_x", `STRING`},
		{"5_kg 7_kg", `STRING; numbers such as 5 kg: translate(x, ', kg', '')::FLOAT gives FLOAT`},
		{"5_kg 7_g", `STRING`},
		{"5kg", `STRING; numbers such as 5kg: translate(x, ',kg', '')::FLOAT gives FLOAT`},
		{"5k", `STRING`},
		{"5_k", `STRING; numbers such as 5 k: translate(x, ', k', '')::FLOAT gives FLOAT`},
		{"kg_5", `STRING`},
		{"5_metres", `STRING`},
		{"5_litres", `STRING`},
		{"20_°C", `STRING; numbers such as 20 °C: translate(x, ', °C', '')::FLOAT gives FLOAT`},
		{"5_km/h", `STRING; numbers such as 5 km/h: translate(x, ', km/h', '')::FLOAT gives FLOAT`},
		{"$5_€", `STRING`},
		{"(5) 7", `STRING; numbers such as (5): regexp_replace(translate(x, ',', ''), '^\(?(.*?)[-)]$', '-\1')::FLOAT gives FLOAT`},
		{"(1,5) 2,5", `STRING; numbers such as (1,5): regexp_replace(translate(x, ',.', '.'), '^\(?(.*?)[-)]$', '-\1')::FLOAT gives FLOAT`},
		{"5- 7", `STRING; numbers such as 5-: regexp_replace(translate(x, ',', ''), '^\(?(.*?)[-)]$', '-\1')::FLOAT gives FLOAT`},
		{"(-5)", `STRING`},
		{"()", `STRING`},
		{"−5 −7,5", `STRING; numbers such as −5: replace(replace(replace(x, '−', '-'), '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"５ １２", `STRING; numbers such as ５: replace(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), ',', '')::FLOAT gives FLOAT`},
		{"５．５ ９", `STRING; numbers such as ５．５: replace(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), ',', '')::FLOAT gives FLOAT`},
		{"+5_€ 1", `STRING; numbers such as +5 €: translate(x, ', €', '')::FLOAT gives FLOAT`},
		{"5_€ _", `STRING; numbers such as 5 €: nullif(translate(x, ', €', ''), '')::FLOAT gives FLOAT`},
		{"13.02.26 _", `STRING; dates such as 13.02.26: strptime(nullif(x, ''), '%d.%m.%y') gives TIMESTAMP`},
		{"1 2 3 4 n/a", `STRING, INT but for "n/a", alone true`},
		{"1 2 n/a", `STRING`},
		{"1 2 3 4 n/a -", `STRING, INT but for "n/a", alone false`},
		{"1 2 3 4 n/a - x", `STRING`},
		{"1 2 3 4 5 6 7 8 n/a -", `STRING, INT but for "n/a", alone false`},
		{"1 2 3 4 12a", `STRING`},
		{"1 2 3 4 5_or_6", `STRING; numbers and other text: TRY_CAST(x AS INT) gives INT, NULL for "5 or 6"`},
		{"1 2 3 4 #DIV/0!", `STRING, INT but for "#DIV/0!", alone true`},
		{"1 2 3 4 #REF1?", `STRING, INT but for "#REF1?", alone true`},
		{"1 2 3 4 #5", `STRING; numbers and other text: TRY_CAST(x AS INT) gives INT, NULL for "#5"`},
		{"2026-01-02 2026-01-03 2026-01-04 12a", `STRING, DATE but for "12a", alone true`},
		{"1,5 2,5 3,5 4,5 n/a", `STRING; numbers with a decimal comma: TRY_CAST(replace(replace(x, '.', ''), ',', '.') AS FLOAT) gives FLOAT, NULL for "n/a"`},
		{"1,5 2,5 3,5 4,5 12a", `STRING`},
		{"13.02.26 14.02.26 15.02.26 16.02.26 n/a", `STRING; dates such as 13.02.26: try_strptime(x, '%d.%m.%y') gives TIMESTAMP, NULL for "n/a"`},
		{"13.02.2026 14.02.2026 15.02.2026 16.02.2026 n/a",
			`STRING, unusual dates true, DATE but for "n/a", alone true; dates such as 13.02.2026: try_strptime(x, '%d.%m.%Y') gives TIMESTAMP, NULL for "n/a"`},
		{"a b c d e 1 2", `STRING`},
		{"Wednesday,_30_September_2026_10:20_+0100", `STRING; dates such as Wednesday, 30 September 2026 10:20 +0100: strptime(x, '%A, %d %B %Y %H:%M %z') gives TIMESTAMP`},
		{"Wednesday,_30_September_2026_10:20:30_+0100", `STRING`},
		{"02-Jan-2026_10:20:30,5", `STRING; dates such as 02-Jan-2026 10:20:30,5: strptime(x, '%d-%b-%Y %H:%M:%S,%f') gives TIMESTAMP`},
		{"13.02.266", `STRING`},
		{"13.02.6", `STRING`},
		{"10:20:30,_2_Jan_2026", `STRING`},
		{"9:05_PM_2_Jan_2026", `STRING; dates such as 9:05 PM 2 Jan 2026: strptime(x, '%I:%M %p %d %b %Y') gives TIMESTAMP`},
		{"2_Jan_2026_10:20_xm", `STRING`},
		{"2_Jan_2026_10:20_ax", `STRING`},
		{"Jan_2,_2026_10:20+0100 Jan_2,_2026_10:20-0500", `STRING; dates such as Jan 2, 2026 10:20+0100: strptime(x, '%b %d, %Y %H:%M%z') gives TIMESTAMP`},
		{"Jan_2,_2026_10:20_+01h", `STRING`},
		{"Jan_2,_2026_10:20_:30", `STRING`},
		{"2026_Jan_2_26", `STRING`},
		{"10:20_5", `STRING`},
		{"10:20_Jan", `STRING`},
		{"2_Jan 3_Feb", `STRING`},
		{"Sat,_3_January_2026", `STRING; dates such as Sat, 3 January 2026: strptime(x, '%a, %d %B %Y') gives TIMESTAMP`},
		{"Saturday,_3_January_2026", `STRING; dates such as Saturday, 3 January 2026: strptime(x, '%A, %d %B %Y') gives TIMESTAMP`},
		{"Sunday,_4_January_2026", `STRING; dates such as Sunday, 4 January 2026: strptime(x, '%A, %d %B %Y') gives TIMESTAMP`},
		{"13-März-2026", `STRING; dates such as 13-März-2026: make_date(regexp_extract(x, '\d{4}')::INT, list_position(['jan', 'feb', 'mär', 'apr', 'mai', 'jun', 'jul', 'aug', 'sep', 'okt', 'nov', 'dez'], left(lower(regexp_extract(x, '\pL{3,}')), 3)), regexp_extract(x, '\d+')::INT) gives DATE`},
		{"3_mayo_de_2026", `STRING`},
		{"3_März_20a6", `STRING`},
		{"3a_März_2026", `STRING`},
		{"2026-01-02T03:04:05.1234567Z x", `STRING`},
		{"20_℃ 21_℃", `STRING; numbers such as 20 ℃: translate(x, ', ℃', '')::FLOAT gives FLOAT`},
		{"０", `STRING; numbers such as ０: replace(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), ',', '')::FLOAT gives FLOAT`},
		{"5_Ｋｇ", `STRING; numbers such as 5 Ｋｇ: translate(x, ', Ｋｇ', '')::FLOAT gives FLOAT`},
		{"５_￥", `STRING; numbers such as ５ ￥: translate(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), ', ￥', '')::FLOAT gives FLOAT`},
		{"5_￥", `STRING; numbers such as 5 ￥: translate(x, ', ￥', '')::FLOAT gives FLOAT`},
		{"５％ ６％", `STRING; numbers such as ５％: translate(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), ',％', '')::FLOAT gives FLOAT`},
		{"(55", `STRING`},
		{"55)", `STRING`},
		{"(5-)", `STRING`},
		{"1.234.567,8", `STRING, more than text; numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT gives FLOAT`},
		{"1,234,567.8", `STRING; numbers with commas: replace(x, ',', '')::FLOAT gives FLOAT`},
		{"1,234.567,890", `STRING`},
		{".234 2,5", `STRING; numbers with a mix of decimal commas and decimal points such as 2,5`},
		{"123,456", `STRING; numbers with commas: replace(x, ',', '')::FLOAT if the commas are thousands separators gives FLOAT`},
		{"1234'567", `STRING`},
		{"5_€ 2026-01-02", `STRING`},
		{"1,234|2,5 a b c d e", `STRING; numbers with commas: replace(x, ',', '')::FLOAT if the commas are thousands separators gives FLOAT`},
		{"1.234 5.5|2,5", `FLOAT`},
		{"1.234 5_€|2.5", `STRING; numbers such as 5 €: translate(x, ', €', '')::FLOAT gives FLOAT`},
		{"1 2 3 4 #NAME?", `STRING, INT but for "#NAME?", alone true`},
		{"1 2 3 4 a-1", `STRING`},
		{"1 2 3 4 +49a", `STRING`},
		{"13.02.26 5", `STRING`},
		{"13.02.26 13.02.26_1:05 13.02.26_1:05:06 13.02.26_1:05:06,5",
			`STRING; dates such as 13.02.26: strptime(x, ['%d.%m.%y', '%d.%m.%y %H:%M', '%d.%m.%y %H:%M:%S', '%d.%m.%y %H:%M:%S,%f']) gives TIMESTAMP`},
		{"13.02.26 13.02.26_1:05 13.02.26_1:05:06 13.02.26_1:05:06,5 13.02.26_1:05_PM", `STRING`},
		{"13.02.26 13.02.26_1:05 13.02.26_1:05:06 2026-01-02",
			`STRING; dates such as 13.02.26: strptime(x, ['%d.%m.%y', '%d.%m.%y %H:%M', '%d.%m.%y %H:%M:%S', '%Y-%m-%d']) gives TIMESTAMP`},
		{"13.02.26 13.02.26_1:05 13.02.26_1:05:06 13.02.26_1:05:06,5 2026-01-02", `STRING`},
	} {
		var file []ColumnGuess
		for _, column := range strings.Split(tt.file, "|") {
			file = append(file, guessOf(valuesOf(column)))
		}
		got := describeGuess(file[0], ParsingAdviceFor(file)[0])
		if got != tt.want {
			t.Errorf("%q:\n%s\nwant\n%s", tt.file, got, tt.want)
		}
		values := valuesOf(strings.Split(tt.file, "|")[0])
		for cut := range values {
			merged := guessOf(values[:cut])
			merged.Merge(guessOf(values[cut:]))
			file[0] = merged
			if parts := describeGuess(merged, ParsingAdviceFor(file)[0]); parts != got {
				t.Errorf("%q, of two parts of which one has %d values:\n%s", tt.file, cut, parts)
			}
		}
	}
}

// valuesOf splits a column at spaces. An underscore represents a space within a value or, by
// itself, an empty string.
func valuesOf(column string) (values []string) {
	for _, v := range strings.Split(column, " ") {
		if v != "" {
			values = append(values, strings.ReplaceAll(v, "_", " "))
		}
	}
	return values
}

func guessOf(values []string) (g ColumnGuess) {
	for _, v := range values {
		if v == " " {
			g.AddBlank()
		} else {
			g.Add([]byte(v))
		}
	}
	return g
}

// TestOneMoreValue checks FitsValue and Resembles, which header detection uses.
func TestOneMoreValue(t *testing.T) {
	for _, tt := range []struct{ column, want string }{
		{"1 2", `"7" fits true, looks like them false; "3.5" fits true, looks like them false; "3,5" fits true, looks like them true; "7 kg" fits false, looks like them true; `},
		{"2.5", `"7" fits true, looks like them false; "3.5" fits true, looks like them false; "3,5" fits false, looks like them true; "7 kg" fits false, looks like them true; `},
		{"2026-01-02", `"14.02.2026" fits false, looks like them true; "14.02.26" fits false, looks like them true; "2026-01-03" fits true, looks like them false; `},
		{"13.02.2026", `"14.02.2026" fits true, looks like them true; "14.02.26" fits false, looks like them true; "2026-01-03" fits false, looks like them true; `},
		{"13.02.26", `"14.02.2026" fits false, looks like them true; "14.02.26" fits false, looks like them true; "2026-01-03" fits false, looks like them true; `},
		{"5_kg 6_kg", `"7" fits false, looks like them true; "3.5" fits false, looks like them true; "3,5" fits false, looks like them true; "7 kg" fits false, looks like them true; `},
		{"2,5 1,5", `"7" fits true, looks like them true; "3.5" fits false, looks like them true; "3,5" fits true, looks like them true; "7 kg" fits false, looks like them true; `},
		{"x y", ``},
		{"", `"7" fits true, looks like them false; "3.5" fits true, looks like them false; "3,5" fits true, looks like them true; "7 kg" fits false, looks like them true; "14.02.2026" fits true, looks like them true; "14.02.26" fits false, looks like them true; "2026-01-03" fits true, looks like them false; `},
	} {
		g, got := guessOf(valuesOf(tt.column)), ""
		for _, v := range []string{"7", "3.5", "3,5", "7_kg", "14.02.2026", "14.02.26", "2026-01-03", "name", ""} {
			b := []byte(strings.ReplaceAll(v, "_", " "))
			if fits, like := g.FitsValue(b), g.Resembles(b); fits || like {
				got += fmt.Sprintf("%q fits %t, looks like them %t; ", b, fits, like)
			}
		}
		if got != tt.want {
			t.Errorf("%q:\n%s\nwant\n%s", tt.column, got, tt.want)
		}
	}
}

// TestTexts checks that quoted values are inferred either as dates or as strings, and that no later
// value can change a string column's type.
func TestTexts(t *testing.T) {
	for values, want := range map[string]string{
		"2026-01-02": "DATE, text false", "2026-01-02 2026-01-02T03:04:05Z": "TIMESTAMP, text false",
		"2026-01-02T03:04:05.1234567Z": "TIMESTAMP, loses digits, text false",
		"5":                            "STRING, text true", "2026-01-02 x": "STRING, text true",
		"x 2026-01-02T03:04:05.1234567Z": "STRING, text true", "": "STRING, without a value, text false",
	} {
		var g ColumnGuess
		for _, v := range valuesOf(values) {
			g.AddTemporal([]byte(v))
		}
		if got := describeGuess(g, nil) + fmt.Sprintf(", text %t", g.IsText()); got != want {
			t.Errorf("%q: %s, not %s", values, got, want)
		}
	}
	for _, tt := range []struct {
		t     types.Type
		value string
		want  types.Type
	}{
		{types.DecimalOf(20, 0), "99999999999999999999999", Whole},
		{types.DecimalOf(20, 2), "99999999999999999999999", types.STRING}, {types.INT, "2.5", types.FLOAT},
		{types.INT, "x", types.STRING},
	} {
		if got := TypeWithValue(tt.t, []byte(tt.value)); !got.Equal(tt.want) {
			t.Errorf("%v and %s: %v, not %v", tt.t, tt.value, got, tt.want)
		}
	}
}
