package logline

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	near := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	at := time.Date(2026, 1, 31, 10, 0, 1, 0, time.UTC)
	for _, s := range []struct {
		line, level, message, fields string
		time                         time.Time
	}{
		{`{"level":"warn","time":"2026-01-31T10:00:01Z","msg":"a \"job\" failed","job":17,"of":{"a":[1,"}"]}}`, "warn",
			`a "job" failed`, `{"job":17,"of":{"a":[1,"}"]}}`, at},
		{` {"level":"warn"}`, "", ` {"level":"warn"}`, "", time.Time{}},
		{`{ "severity" : "WARNING" , "message" : "x" , "n" : null }`, "warn", "x", `{"n":null}`, time.Time{}},
		{`{"level":30,"ts":1769853601.5,"msg":"x"}`, "info", "x", "", at.Add(500 * time.Millisecond)},
		{`{"level":"odd","msg":7,"time":"soon"}`, "", "", `{"level":"odd","msg":7,"time":"soon"}`, time.Time{}},
		{`{}`, "", "", "", time.Time{}},
		{`{"a":1`, "", `{"a":1`, "", time.Time{}},
		{`{"a":` + strings.Repeat("[", 200) + strings.Repeat("]", 200) + "}", "",
			`{"a":` + strings.Repeat("[", 200) + strings.Repeat("]", 200) + "}", "", time.Time{}},
		{`time=2026-01-31T10:00:01Z level=info msg="it \"began\"" job=17 empty=`, "info", `it "began"`,
			`{"job":"17","empty":""}`, at},
		{`a=1 and b=2`, "", "a=1 and b=2", "", time.Time{}},
		{`path=/x`, "", "path=/x", "", time.Time{}},
		{`a=1 b="open`, "", `a=1 b="open`, "", time.Time{}},
		{"2026-01-31T10:00:01Z ERROR no room", "error", "2026-01-31T10:00:01Z ERROR no room", "", at},
		{"2026/01/31 10:00:01 [error] 7#7: *1 open() failed", "error",
			"2026/01/31 10:00:01 [error] 7#7: *1 open() failed", "", time.Date(2026, 1, 31, 10, 0, 1, 0, time.Local)},
		{"warning: disk is slow", "warn", "warning: disk is slow", "", time.Time{}},
		{"there was an error, and NO_ERROR", "", "there was an error, and NO_ERROR", "", time.Time{}},
		{"\tat Main.main(Main.java:7)", "", "\tat Main.main(Main.java:7)", "", time.Time{}},
		{"broken \xff\xfe bytes", "", "broken \uFFFD bytes", "", time.Time{}},
		{"", "", "", "", time.Time{}},
	} {
		l := Parse([]byte(s.line), near)
		if l.Level != s.level || string(l.Message) != s.message || string(l.Fields) != s.fields ||
			!l.Time.Equal(s.time) {
			t.Errorf("%.100q: %v %q %q %q", s.line, l.Time, l.Level, l.Message, l.Fields)
		}
	}
}

// FuzzParse checks that no input causes a panic, that Fields is valid JSON, and that the message
// round-trips through JSON.
func FuzzParse(f *testing.F) {
	for _, s := range []string{
		`<3>1 2026-12-22T01:02:03Z host app 7 - [x a="]"] no`, `[Tue Dec 22 01:02:03.1 2026] [core:error] [pid 7] x`,
		`E1222 01:02:03.123456 12 a.go:1] x`,
		`10.0.0.1 - - [22/Dec/2026:01:02:03 +0100] "GET / HTTP/1.1" 200 5 "-" "x" rt=0.1`, `2026-12-22T01:02:03Z stdout F {"level":"warn"}`,
		`Dec 22 01:02:03 h p[7]: 1.1.1.1:5 [22/Dec/2026:01:02:03.655] in a/s 1/0/3/6/+9 200 27 - - "GET / HTTP/1.1"`,
		`7:M 22 Dec 2026 01:02:03.000 # x`, `12/22/2026 1:02 PM x`,
		`{"a" : "\u0000", "b":[{}]}`, `a="\x" b=1`, "\x7f\x00\t", `{"msg":"\ud800"}`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, line string) {
		l := Parse([]byte(line), time.Unix(0, 0))
		for _, fields := range [][]byte{l.Fields, []byte(line)} { // stored fields may be corrupt
			MessageText(l.Message, fields)
			ServiceName(l.Message, fields)
			ParseAccess(l.Message, fields)
		}
		MessageText(l.Message, nil)
		Level([]byte(line))
		AfterTime([]byte(line))
		ParseUserTime(line, time.Unix(1e9, 0))
		Time([]byte(line), time.Unix(1e9, 0))
		if l.Fields != nil && !json.Valid(l.Fields) {
			t.Errorf("%q: %q is no JSON", line, l.Fields)
		}
		var back string
		if text := AppendText(nil, l.Message); json.Unmarshal(text, &back) != nil || back != string(l.Message) {
			t.Errorf("%q: %s is another text", line, text)
		}
	})
}
