package mux_test

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/server/mux"
	"github.com/rainsql/rainsql/server/session"
)

func TestSplit(t *testing.T) {
	lend := httptest.NewTLSServer(nil) // start a test server only to borrow its certificate
	lend.Close()
	for _, conf := range []*tls.Config{nil, lend.TLS} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var encryption *session.TLS
		if conf != nil {
			encryption = &session.TLS{Config: conf}
		}
		port := mux.Split(l, encryption)
		site := &http.Server{
			ReadHeaderTimeout: time.Minute,
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(w, r.Body)
			}),
		}
		ended := make(chan error, 1)
		go func() { ended <- site.Serve(port.HTTP) }()

		scheme, client := "http://", &http.Client{}
		if conf != nil {
			scheme, client = "https://", lend.Client()
			plain, err := http.Get("http://" + l.Addr().String())
			if err != nil || plain.StatusCode != http.StatusBadRequest {
				t.Errorf("HTTP without TLS where it is needed: %v, %v", plain, err)
			} else if err := plain.Body.Close(); err != nil {
				t.Error(err)
			}
		}
		answer, err := client.Post(scheme+l.Addr().String(), "text/plain",
			strings.NewReader("PRI is how this body begins"))
		if err != nil {
			t.Fatal(err)
		}
		if body, err := io.ReadAll(answer.Body); string(body) != "PRI is how this body begins" || err != nil ||
			answer.Body.Close() != nil {
			t.Errorf("%q, %v", body, err)
		}
		client.CloseIdleConnections()

		for first, to := range map[string]net.Listener{
			"\x00\x00\x00\x08more": port.Postgres, "PRI * HTTP/2.0\r\n": port.GRPC,
		} {
			var conn net.Conn
			if conn, err = net.Dial("tcp", l.Addr().String()); err == nil && conf != nil && to == port.GRPC {
				conn = tls.Client(conn, &tls.Config{
					RootCAs:    lend.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs,
					ServerName: "example.com", NextProtos: []string{"h2"}, MinVersion: tls.VersionTLS12,
				})
			}
			if err != nil {
				t.Fatal(err)
			}
			sent := make(chan error, 1)
			go func() {
				_, err := io.WriteString(conn, first)
				sent <- err
			}()
			got, err := to.Accept()
			if err != nil || <-sent != nil {
				t.Fatal(err)
			}
			text := make([]byte, len(first))
			if _, err := io.ReadFull(got, text); string(text) != first || err != nil {
				t.Errorf("%q, %v", text, err)
			}
			_, _ = conn.Close(), got.Close()
		}

		waits, err := net.Dial("tcp", l.Addr().String()) // a silent client must not delay Close
		if err != nil {
			t.Fatal(err)
		}
		if err := port.Close(); err != nil {
			t.Error(err)
		}
		if err := <-ended; err == nil {
			t.Error("the HTTP server ended without a reason")
		}
		_ = waits.Close()
	}
}
