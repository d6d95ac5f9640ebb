package logline

import (
	"fmt"
	"testing"
	"time"
)

func TestAccessOf(t *testing.T) {
	for line, want := range map[string]string{
		`10.0.0.1 - - [22/Dec/2026:01:02:03 +0100] "GET /a?b=1 HTTP/1.1" 200 512`:                                                                             "10.0.0.1 GET /a?b=1 200 512 -1",
		`10.0.0.1 - ann [22/Dec/2026:01:02:03 +0100] "POST /a HTTP/2.0" 304 - "-" "curl \"8\"" 0.125`:                                                         "10.0.0.1 POST /a 304 -1 0.125",
		`2001:db8::1 - - [22/Dec/2026:01:02:03 +0100] "GET / HTTP/1.1" 500 1 "https://x/" "Mozilla/5.0 (X11)" 250000`:                                         "2001:db8::1 GET / 500 1 0.25",
		`shop.example:443 10.0.0.1 - - [22/Dec/2026:01:02:03 +0100] "GET / HTTP/1.1" 200 1 "-" "-" rt=1.5 ua="x"`:                                             "10.0.0.1 GET / 200 1 1.5",
		`10.0.0.1 - - [22/Dec/2026:01:02:03 +0100] "\x16\x03" 400 0`:                                                                                          `10.0.0.1  \x16\x03 400 0 -1`,
		`Dec 22 01:02:03 host haproxy[7]: 10.0.0.1:5 [22/Dec/2026:01:02:03.655] in app/srv1 10/0/30/69/109 200 2750 - - ---- 1/1/1/1/0 0/0 "GET /x HTTP/1.1"`: "10.0.0.1 GET /x 200 2750 0.109",
		`{"level":"info","remote_ip":"10.0.0.1","method":"GET","uri":"/x","status":200,"size":7,"duration":0.5}`:                                              "10.0.0.1 GET /x 200 7 0.5",
		`{"remote_addr":"10.0.0.1","request":"GET /x HTTP/1.1","status":"200","body_bytes_sent":"7","request_time":"0.500"}`:                                  "10.0.0.1 GET /x 200 7 0.5",
		`level=info msg=served method=GET path=/x status=200 duration=1.5ms`:                                                                                  " GET /x 200 -1 0.0015",
		`level=info msg=served method=GET path=/x code=200 took_ms=250`:                                                                                       " GET /x 200 -1 0.25",
		`{"status":"ok"}`:                       "   -1 -1 -1",
		`2026-12-22T01:02:03Z ERROR [worker] x`: "   -1 -1 -1",
		``:                                      "   -1 -1 -1",
	} {
		l := Parse([]byte(line), time.Unix(0, 0))
		a := ParseAccess(l.Message, l.Fields)
		if got := fmt.Sprintf("%s %s %s %d %d %g",
			a.Address, a.Method, a.Path, a.Status, a.Bytes, a.Seconds); got != want {
			t.Errorf("%s\n%q, not %q", line, got, want)
		}
	}
}

func TestServiceOf(t *testing.T) {
	for line, want := range map[string]string{
		`{"msg":"x","logger":"db","service":"billing"}`:                     "billing",
		`{"msg":"x","logger":"db"}`:                                         "db",
		`level=info msg=x app=shop`:                                         "shop",
		`Dec 22 01:02:03 host sshd[7]: x`:                                   "sshd",
		`<13>Dec 22 01:02:03 host cron: x`:                                  "cron",
		`<165>1 2026-12-22T01:02:03Z host app 7 - - x`:                      "app",
		`{"SYSLOG_IDENTIFIER":"app","MESSAGE":"x"}`:                         "app",
		`2026-12-22T01:02:03.0Z stdout F {"level":"info","service":"shop"}`: "shop",
		`2026-12-22T01:02:03Z ERROR x`:                                      "",
	} {
		l := Parse([]byte(line), time.Unix(0, 0))
		if got := string(ServiceName(l.Message, l.Fields)); got != want {
			t.Errorf("%s: %q, not %q", line, got, want)
		}
	}
}
