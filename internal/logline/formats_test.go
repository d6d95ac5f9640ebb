package logline

import (
	"testing"
	"time"

	"github.com/rainsql/rainsql/internal/grep"
)

// TestFormats parses lines in the default log formats of common programs.
func TestFormats(t *testing.T) {
	severe, err := grep.Compile(grep.Pattern{Text: SeverePattern, Dialect: grep.Extended, IgnoreCase: true})
	if err != nil {
		t.Fatal(err)
	}
	near := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	utc := time.Date(2026, 12, 22, 1, 2, 3, 0, time.UTC)
	local := time.Date(2026, 12, 22, 1, 2, 3, 0, time.Local)
	for _, s := range []struct {
		of, line, level string
		time            time.Time
		text            string
	}{
		{
			"Apache 2.4",
			`[Tue Dec 22 01:02:03.123456 2026] [core:error] [pid 7:tid 8] [client 10.0.0.1:5] AH00128: File does not exist`,
			"error", local.Add(123456 * time.Microsecond), "AH00128: File does not exist",
		},
		{"Apache 2.2", `[Tue Dec 22 01:02:03 2026] [warn] [client 10.0.0.1] slow`, "warn", local, "slow"},
		{"Apache, tracing", `[Tue Dec 22 01:02:03 2026] [ssl:trace3] [pid 7] handshake`, "trace", local, "handshake"},
		{"Apache, notice", `[Tue Dec 22 01:02:03 2026] [mpm_event:notice] [pid 7:tid 8] AH00489: resuming`, "info",
			local, "AH00489: resuming"},
		{"nginx", `2026/12/22 01:02:03 [crit] 7#8: *9 connect() failed (13: Permission denied)`, "fatal", local,
			"connect() failed (13: Permission denied)"},
		{"PHP", `[22-Dec-2026 01:02:03 UTC] PHP Fatal error:  Uncaught Error in /a.php:3`, "error", utc,
			"Uncaught Error in /a.php:3"},
		{"PHP, a zone", `[22-Dec-2026 02:02:03 Europe/Berlin] PHP Warning:  Undefined variable $x`, "warn", utc,
			"Undefined variable $x"},
		{"PHP, deprecated", `[22-Dec-2026 01:02:03 UTC] PHP Deprecated:  old`, "warn", utc, "old"},
		{"klog", `E1222 01:02:03.123456   12 reflector.go:138] no watch`, "error",
			local.Add(123456 * time.Microsecond), "no watch"},
		{"klog, info", `I1222 01:02:03.000000       1 main.go:7] started`, "info", local, "started"},
		{"RFC 3164", `<3>Dec 22 01:02:03 host app[7]: no room`, "error", local, "no room"},
		{"RFC 5424", `<165>1 2026-12-22T01:02:03.000Z host app 7 ID47 [x@1 a="]"] no room`, "info", utc, "no room"},
		{"RFC 5424, kernel", `<2>1 2026-12-22T01:02:03Z host - - - - no room`, "fatal", utc, "no room"},
		{"RFC 3164, a program without priorities", `<13>Dec 22 01:02:03 host app: ERROR no room`, "error",
			local, "no room"},
		{"journald, short", `Dec 22 01:02:03 host app[7]: warning: slow`, "warn", local, "slow"},
		{"journald, short-iso", `2026-12-22T02:02:03+0100 host app[7]: started`, "", utc, "started"},
		{"journald, short-full", `Tue 2026-12-22 01:02:03 UTC host app[7]: started`, "", utc, "started"},
		{"Python", `2026-12-22 01:02:03,500 - my.app - ERROR - no room`, "error",
			local.Add(500 * time.Millisecond), "no room"},
		{"Python, default", `WARNING:root:no room`, "warn", time.Time{}, "no room"},
		{"Python, small letters", `2026-12-22 01:02:03,000 - app - critical - no room`, "fatal", local, "no room"},
		{"log4j", `2026-12-22 01:02:03,000 [main] ERROR com.example.App - no room`, "error", local, "no room"},
		{"log4j, level first", `ERROR [main] 2026-12-22 01:02:03,000 App.java:17 - no room`, "error", local, "no room"},
		{"logback", `01:02:03.000 [main] WARN  com.example.App -- slow`, "warn", local, "slow"},
		{"Spring", `2026-12-22T02:02:03.000+01:00  INFO 1 --- [main] c.e.App                : started in 3 s`, "info", utc, "started in 3 s"},
		{"java.util.logging, first line", `Dec 22, 2026 1:02:03 PM com.example.App main`, "", local.Add(12 * time.Hour),
			"com.example.App main"},
		{"java.util.logging, second line", `SEVERE: no room`, "error", time.Time{}, "no room"},
		{"java.util.logging, fine", `FINE: x`, "debug", time.Time{}, "x"},
		{"Tomcat", `22-Dec-2026 01:02:03.000 SEVERE [main] org.apache.catalina.startup.Catalina.start no room`, "error",
			local, "org.apache.catalina.startup.Catalina.start no room"},
		{"PostgreSQL", `2026-12-22 01:02:03.000 UTC [812] ERROR:  relation "x" does not exist`, "error", utc,
			`relation "x" does not exist`},
		{"PostgreSQL, a user", `2026-12-22 02:02:03.000 CET [812] ann@shop LOG:  duration: 7 ms`, "info", utc,
			`duration: 7 ms`},
		{"PostgreSQL, a zone without a name", `2026-12-22 04:02:03.000 +03 [812] FATAL:  no room`, "fatal",
			utc, `no room`},
		{"PostgreSQL, debug", `2026-12-22 01:02:03.000 GMT [812] DEBUG2:  x`, "debug", utc, `x`},
		{"MySQL", `2026-12-22T01:02:03.000000Z 0 [ERROR] [MY-010187] [Server] no room`, "error", utc, "no room"},
		{"MySQL, note", `2026-12-22T01:02:03.000000Z 0 [Note] started`, "info", utc, "started"},
		{"MySQL, system", `2026-12-22T01:02:03.000000Z 0 [System] [MY-010116] [Server] started`, "info",
			utc, "started"},
		{"MariaDB", `2026-12-22  1:02:03 0 [Warning] slow`, "warn", local, "slow"},
		{"MySQL 5.5", `261222  1:02:03 [Warning] slow`, "warn", local, "slow"},
		{"Redis", `7:M 22 Dec 2026 01:02:03.000 # slow`, "warn", local, "slow"},
		{"Redis, notice", `7:C 22 Dec 2026 01:02:03.000 * started`, "info", local, "started"},
		{"MongoDB 4.2", `2026-12-22T02:02:03.000+0100 E NETWORK  [conn1] no room`, "error", utc, "no room"},
		{"containerd", `2026-12-22T01:02:03.000000000Z stdout F 2026-12-22 00:00:00 ERROR no room`, "error", utc, "no room"},
		{"containerd, JSON", `2026-12-22T01:02:03.000000000Z stderr F {"level":"warn","msg":"slow"}`, "warn", utc, `slow`},
		{"containerd, klog", `2026-12-22T01:02:03.000000000Z stderr F E1222 01:02:03.123456   12 reflector.go:138] no watch`, "error", utc, "no watch"},
		{
			"HAProxy",
			`Dec 22 01:02:03 host haproxy[7]: 10.0.0.1:5 [22/Dec/2026:01:02:03.655] in app/srv1 10/0/30/69/109 200 2750 - - ---- 1/1/1/1/0 0/0 "GET / HTTP/1.1"`,
			"", local, `10.0.0.1:5 [22/Dec/2026:01:02:03.655] in app/srv1 10/0/30/69/109 200 2750 - - ---- 1/1/1/1/0 0/0 "GET / HTTP/1.1"`,
		},
		{"combined", `10.0.0.1 - ann [22/Dec/2026:02:02:03 +0100] "GET /ERROR HTTP/1.1" 200 512 "-" "curl"`, "", utc,
			`"GET /ERROR HTTP/1.1" 200 512 "-" "curl"`},
		{"Go", `2026/12/22 01:02:03 main.go:7: no room`, "", local, "no room"},
		{"logrus", `ERRO[0001] no room`, "error", time.Time{}, "no room"},
		{"zap, console", "2026-12-22T01:02:03.000Z\terror\tapp/main.go:7\tno room", "error", utc,
			"app/main.go:7\tno room"},
		{"Serilog", `[01:02:03 WRN] slow`, "warn", local, "slow"},
		{".NET", `fail: Microsoft.Hosting[0]`, "error", time.Time{}, "Microsoft.Hosting[0]"},
		{"Rust", `[2026-12-22T01:02:03Z ERROR my_app] no room`, "error", utc, "no room"},
		{"Rails", `E, [2026-12-22T01:02:03.000000 #7] ERROR -- : no room`, "error", local, "no room"},
		{"Laravel", `[2026-12-22 01:02:03] production.ERROR: no room`, "error", local, "no room"},
		{"Elasticsearch", `[2026-12-22T01:02:03,000][WARN ][o.e.c.r.a.Disk] [node-1] slow`, "warn", local, "slow"},
		{"Celery", `[2026-12-22 01:02:03,000: ERROR/MainProcess] no room`, "error", local, "no room"},
		{"gunicorn", `[2026-12-22 01:02:03 +0000] [7] [ERROR] no room`, "error", utc, "no room"},
		{"Tornado", `[E 261222 01:02:03 web:123] no room`, "error", local, "no room"},
		{"Android", `12-22 01:02:03.000  1234  5678 E Tag     : no room`, "error", local, "no room"},
		{"geth", `WARN [12-22|01:02:03.000] slow`, "warn", local, "slow"},
		{"audit", `type=SYSCALL msg=audit(1797901323.000:24287): arch=c000003e`, "", utc, ""},
		{"date", `Tue Dec 22 02:02:03 CET 2026 started`, "", utc, "started"},
		{"fields between bars", `2026-12-22 01:02:03 | error | no room`, "error", local, "no room"},
		{"after the end of summer time", `2026-12-22 03:02:03 CEST ERROR no room`, "error", utc, "no room"},
		{"a zone by its distance from GMT", `2026-12-22 03:02:03 GMT+02:00 ERROR no room`, "error", utc, "no room"},
		{"New York", `2026-12-21 20:02:03 EST ERROR no room`, "error", utc, "no room"},
		{"plain", `2026-12-22T01:02:03Z ERROR timeout: no route to 10.0.0.1`, "error", utc,
			"timeout: no route to 10.0.0.1"},
		{"a level within the text", `2026-12-22T01:02:03Z the request has ended with an ERROR 7`, "error", utc,
			"the request has ended with an ERROR 7"},
		{"a text about errors", `2026-12-22T01:02:03Z no error, and config loaded`, "", utc,
			"no error, and config loaded"},
		{"a number that is no time", `order 1234567890 shipped`, "", time.Time{}, "order 1234567890 shipped"},
		{"another time before its own", `from=2020-01-01T00:00:00Z time=2026-12-22T01:02:03Z x`, "", utc, ""},
		{"MongoDB", `{"t":{"$date":"2026-12-22T02:02:03.000+01:00"},"s":"E","c":"NETWORK","id":22943,"ctx":"listener","msg":"no room"}`, "error", utc, "no room"},
		{"Docker", `{"log":"2026-12-22 00:00:00 ERROR no room\n","stream":"stderr","time":"2026-12-22T01:02:03.000000000Z"}`, "error", utc, "no room"},
		{"journald, JSON", `{"__REALTIME_TIMESTAMP":"1797901323000000","PRIORITY":"4","SYSLOG_IDENTIFIER":"app","MESSAGE":"slow"}`, "warn", utc, "slow"},
		{"Logstash", `{"@timestamp":"2026-12-22T01:02:03.000Z","@message":"slow","levelname":"WARNING"}`, "warn", utc, "slow"},
		{"Go, JSON", `{"time":"2026-12-22T01:02:03Z","level":"ERROR+4","msg":"no room"}`, "error", utc, "no room"},
		{"GELF", `{"version":"1.1","short_message":"no room","timestamp":1797901323,"level":3}`, "error", utc, "no room"},
		{"ECS", `{"@timestamp":"2026-12-22T01:02:03Z","log":{"level":"error"},"message":"no room"}`, "error", utc, "no room"},
		{"RFC 5424, with a level", `<30>1 2026-12-22T01:02:03Z host app 7 - - ERROR no room`, "error", utc, "no room"},
		{"a level as a word", `2026-12-22T01:02:03Z Warning slow`, "warn", utc, "slow"},
		{"log15", `t=2026-12-22T01:02:03+0000 lvl=eror msg="no room"`, "error", utc, "no room"},
	} {
		l := Parse([]byte(s.line), near)
		if l.Level != s.level || !l.Time.Equal(s.time) {
			t.Errorf("%s: %v %q, not %v %q\n%s", s.of, l.Time, l.Level, s.time, s.level, s.line)
		}
		if got := Level([]byte(s.line)); got != s.level {
			t.Errorf("%s: Level gives %q", s.of, got)
		}
		if at, _ := severe.Matcher().Next([]byte(s.line + "\n")); at < 0 &&
			(s.level == "warn" || s.level == "error" || s.level == "fatal") {
			t.Errorf("%s: Severe does not match", s.of)
		}
		if got, _ := Time([]byte(s.line), near); !got.Equal(s.time) {
			t.Errorf("%s: Time gives %v, not %v", s.of, got, s.time)
		}
		if got := string(MessageText(l.Message, l.Fields)); got != s.text && s.text != "" {
			t.Errorf("%s: the text is %q, not %q", s.of, got, s.text)
		}
	}
}
