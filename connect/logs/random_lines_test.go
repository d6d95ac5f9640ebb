package logs

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

// quote escapes a string as web servers and logfmt do.
func quote(s string) string {
	return strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`, "\x01", `\x01`, "K", `\x4b`,
		"O", `\x4F`).Replace(s)
}

// TestRandomLines generates lines of each format from random fields and parses them back. Every
// prefix of a line must either be rejected or produce valid JSON.
func TestRandomLines(t *testing.T) {
	r := rand.New(rand.NewPCG(17, 18))
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	word := func(pieces ...string) (s string) {
		for range 1 + r.IntN(4) {
			s += pieces[r.IntN(len(pieces))]
		}
		return s
	}
	text := func() string {
		return word("a", "b ", `"`, `\`, "é", "[x]", ": ", "=", "\t", "\n", "\r", "\x01", "K", "O", "9")
	}
	plain := func() string { return word("a", "é", "/", "x7", "_", ".b", "?q=1") }
	maybe := func(s string) string {
		if r.IntN(4) == 0 {
			return "-"
		}
		return s
	}
	for range 3000 {
		want := map[string]any{}
		put := func(key string, v any) any {
			if v != "-" && v != "" {
				want[key] = v
			}
			return v
		}
		at := now.Add(-time.Duration(r.IntN(300*86400)) * time.Second)
		want["time"] = at.Format(time.RFC3339)
		zone := time.FixedZone("", (r.IntN(27)-13)*3600+r.IntN(2)*1800)
		number := func() float64 { return float64(r.IntN(100_000)) }
		var line string
		var parse func(dst, line []byte) ([]byte, bool)
		whole := 0 // prefixes shorter than this must be rejected
		switch r.IntN(4) {
		case 0:
			parse = accessLine
			line = fmt.Sprintf(`%s %s %s [%s] "`, put("ip", plain()), put("ident", maybe(plain())),
				put("user", maybe(plain())), at.In(zone).Format("02/Jan/2006:15:04:05 -0700"))
			if r.IntN(5) == 0 {
				line += quote(put("path", maybe(plain())).(string))
			} else {
				line += fmt.Sprintf("%s %s %s", put("method", word("GET", "PUT")),
					quote(put("path", "/"+text()+"x").(string)), put("protocol", "HTTP/1.1"))
			}
			line += fmt.Sprintf(`" %v`, put("status", float64(100+r.IntN(500))))
			whole = len(line)
			if line += " -"; r.IntN(3) > 0 {
				line = fmt.Sprintf("%s%v", strings.TrimSuffix(line, "-"), put("bytes", number()))
			}
			if r.IntN(2) == 0 {
				line += fmt.Sprintf(` "%s" "%s"`, quote(put("referer", maybe(text())).(string)),
					quote(put("agent", maybe(text())).(string)))
			}
		case 1:
			parse = logfmtLine
			delete(want, "time")
			for i := range 1 + r.IntN(5) {
				key := fmt.Sprintf("%s%d", word("k", "é", "."), i)
				switch r.IntN(6) {
				case 0:
					line += fmt.Sprintf("%s=%v", key, put(key, number()))
				case 1:
					line += fmt.Sprintf("%s=%v", key, put(key, -number()-0.5))
				case 2:
					line += fmt.Sprintf("%s=%v", key, put(key, r.IntN(2) == 0))
				case 3:
					want[key] = nil
					line += key + "="
				case 4:
					line += fmt.Sprintf("%s=%s", key, put(key, "x"+plain()))
				case 5:
					want[key] = text()
					line += fmt.Sprintf(`%s="%s"`, key, quote(want[key].(string)))
				}
				line += word(" ", "\t")
			}
		case 2: // RFC 5424
			parse = (&syslog{now: now}).line
			priority := r.IntN(192)
			want["facility"], want["severity"] = float64(priority/8), float64(priority%8)
			line = fmt.Sprintf("<%d>1 %s ", priority, at.In(zone).Format(time.RFC3339))
			whole = len(line)
			line += fmt.Sprintf("%s %s %v ID47 - %s",
				put("host", plain()), put("app", maybe(plain())), put("pid", number()), put("message", "m"+text()))
		case 3: // RFC 3164
			parse = (&syslog{now: now}).line
			line = at.Format(time.Stamp) + " "
			whole = len(line)
			line += fmt.Sprintf("%s %s[%v]: %s",
				put("host", plain()), put("app", plain()), put("pid", number()), put("message", "m"+text()))
		}
		got, ok := parse(nil, []byte(line))
		var fields map[string]any
		if err := json.Unmarshal(got, &fields); err != nil || !ok || !reflect.DeepEqual(fields, want) {
			t.Fatalf("%q parses to %s, %t, %v; want %v", line, got, ok, err, want)
		}
		for n := 1; n < len(line); n += 1 + r.IntN(9) {
			if got, ok := parse(nil, []byte(line[:n])); ok && (n < whole || !json.Valid(got)) {
				t.Fatalf("%q of %q parses to %s", line[:n], line, got)
			}
		}
	}
}
