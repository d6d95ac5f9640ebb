package httpapi_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/session"
	"github.com/rainsql/rainsql/test/pipes"
)

// TestSlowClients checks that a client is disconnected if it stalls for a minute while sending or
// reading, but not if it stalls for less.
func TestSlowClients(t *testing.T) {
	head := "POST /query HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
	for _, tt := range []struct {
		name    string
		request []string // parts of the request; the client pauses after each
		pause   time.Duration
		reads   bool // read the response immediately
		whole   bool // expect a complete response
		want    string
	}{
		{"stops within the request", []string{head + "Content-Length: 100\r\n\r\nFROM"}, 0, true, false,
			"HTTP/1.1 408 Request Timeout"},
		{"pauses within the request", []string{head + "Content-Length: 13\r\n\r\nFROM", " rang", "e(2)"},
			50 * time.Second, true, true, "HTTP/1.1 200 OK"},
		{"takes nothing", []string{head + "Content-Length: 19\r\n\r\nFROM range(1000000)"}, 2 * time.Minute,
			false, false, ""},
		{"takes it later", []string{head + "Content-Length: 19\r\n\r\nFROM range(1000000)"}, 50 * time.Second, false,
			true, "HTTP/1.1 200 OK"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := engine.New(engine.Config{})
				l := pipes.New("127.0.0.1")
				s := http.Server{Handler: httpapi.New(session.Open(e)), ReadHeaderTimeout: time.Minute}
				ended := make(chan error, 1)
				go func() { ended <- s.Serve(l) }()
				c, err := l.Dial(t.Context(), "")
				if err != nil {
					t.Fatal(err)
				}
				for _, part := range tt.request {
					if _, err := io.WriteString(c, part); err != nil {
						t.Fatal(err)
					}
					time.Sleep(tt.pause)
				}
				began := time.Now()
				answer, err := io.ReadAll(c)
				if took := time.Since(began); err != nil || took > time.Minute {
					t.Errorf("the answer ends after %v: %v", took, err)
				}
				if !strings.HasPrefix(string(answer), tt.want) ||
					tt.whole != strings.HasSuffix(string(answer), "\r\n0\r\n\r\n") {
					t.Errorf("%d bytes: %.200q … %q", len(answer), answer, answer[max(0, len(answer)-20):])
				}
				if err := s.Close(); err != nil {
					t.Error(err)
				}
				<-ended
				if err := e.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
