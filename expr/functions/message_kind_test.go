package functions

import (
	"strings"
	"testing"
)

func TestMessageKind(t *testing.T) {
	for s, want := range map[string]string{
		"request 17 of user 42 failed":                            "request <n> of user <n> failed",
		"request a7f3 of user 9b1c2d failed":                      "request <n> of user <n> failed",
		"took 7ms, 1.5s or -3 µs":                                 "took <n> or <n> µs",
		"at 2026-12-22T01:02:03.004Z and 2026-12-22 01:02:03,004": "at <n> and <n> <n>",
		"job 0b2f4a5e-95a1-4f5e-8c1d-6a1fbbd1c0de ended":          "job <uuid> ended",
		"job abcdefab-abcd-abcd-abcd-abcdefabcdef ended":          "job <uuid> ended",
		"from 10.0.0.1:5432 to 2001:db8::1, fe80::abcd:ef":        "from <ip> to <ip>",
		"at 0x7fff5fbff8a0 in commit 80ec0ae":                     "at <n> in commit <n>",
		`relation "shop" does not exist`:                          `relation "<text>" does not exist`,
		`unexpected 'a\'b', can't go on`:                          `unexpected '<text>', can't go on`,
		"GET /api/v1/items/17?page=2 for shards [1, 2, 30]":       "GET /api/<n>/items/<n>?page=<n> for shards [<n>]",
		"plain words, and-more: stay.":                            "plain words, and-more: stay.",
		"disk /dev/sda1 is 91% full":                              "disk /dev/<n> is <n>% full",
		"größe 17 für köln":                                       "größe <n> für köln",
		`an open "quote`:                                          `an open "quote`,
		"":                                                        "",
		"com.example.App.run(App.java:17)":                        "com.example.App.run(App.java:<n>)",

		`it's "x"`: `it's "<text>"`, "run `ls -l`": "run `<text>`", `'a'b c' d`: `'<text>' d`,
		`"a" "b"`: `"<text>" "<text>"`, `a"b" 'c`: `a"b" 'c`, `"\"`: `"\"`, `''`: `'<text>'`,
		"0b2f4a5e-95a1-4f5e-8c1d-6a1fbbd1c0de": "<uuid>", "0b2f4a5e-95a1-4f5e-8c1d-6a1fbbd1c0de7": "<n>",
		"0b2f4a5e-95a1-4f5e-8c1d-6a1fbbd1c0d":  "<n>",
		"abcdefab-abcda-bcd-abcd-abcdefabcdef": "abcdefab-abcda-bcd-abcd-abcdefabcdef",
		"abcdefag-abcd-abcd-abcd-abcdefabcdef": "abcdefag-abcd-abcd-abcd-abcdefabcdef",
		"abcdefab-abcd-abcd-abcd_abcdefabcdef": "abcdefab-abcd-abcd-abcd_abcdefabcdef",
		"10.0.0.1":                             "<ip>", "10.0.0": "<n>", "10.0.0.1.2": "<ip>", "1000.1.1.1": "<n>",
		"10.0.0.1234": "<n>",
		"10.0.0.1a":   "<n>", "10.0..1": "<n>..<n>", "10.0.0.": "<n>.", "1.2.3.4:80 up": "<ip> up",
		"255.255.255.255, x": "<ip>, x",
		"fe80::1":            "<ip>", "1:2:3:4:5:6:7:8": "<ip>", "1:2:3:4:5:6:7": "<n>", "fe80::1g": "<n>",
		"ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff": "<ip>", "abc:def": "abc:def", "10:00:00": "<n>",
		"-5": "<n>", "a-5": "a-<n>", "x = -5": "x = <n>", "1 -5": "<n>", "1 2": "<n> <n>", "1,2, 3": "<n>",
		"1; 2": "<n>; <n>", "a.1": "a.<n>", "1+2": "<n>", "1 +2": "<n>", "1::2": "<ip>",

		strings.Repeat("a", 998) + "é":  strings.Repeat("a", 998) + "é", // 1000 bytes
		strings.Repeat("a", 999) + "é":  strings.Repeat("a", 999),
		strings.Repeat("a", 998) + "éb": strings.Repeat("a", 998),
		strings.Repeat("a", 1000) + "b": strings.Repeat("a", 1000),
	} {
		if got := string(messageKind(nil, []byte(s))); got != want {
			t.Errorf("%q: %q, not %q", s, got, want)
		}
	}
}

func BenchmarkMessageKind(b *testing.B) {
	s := []byte("request 17 from 10.0.3.7 took 4711 ms path=/api/v1/items/123456")
	b.SetBytes(int64(len(s)))
	var buf []byte
	for b.Loop() {
		buf = messageKind(buf[:0], s)
	}
}
