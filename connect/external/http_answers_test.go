package external

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestAnswers checks the parsing of response statuses and headers.
func TestAnswers(t *testing.T) {
	for status, want := range map[int]bool{
		200: false, 400: false, 404: false, 408: true, 425: true, 429: true, 499: false, 500: true, 501: false,
		503: true, 505: false, 599: true,
	} {
		if IsTemporary(status) != want {
			t.Errorf("status %d may pass: %t", status, !want)
		}
	}
	for text, want := range map[string]time.Duration{
		"": 0, "7": 7 * time.Second, "-7": 0, "soon": 0, "Mon, 02 Jan 2006 15:04:05 GMT": 0,
	} {
		if got := RetryAfter(&http.Response{Header: http.Header{"Retry-After": {text}}}); got != want {
			t.Errorf("%q: %v, not %v", text, got, want)
		}
	}
	in := time.Now().Add(time.Hour).UTC().Format(http.TimeFormat)
	if got := RetryAfter(&http.Response{Header: http.Header{"Retry-After": {in}}}); got < 50*time.Minute ||
		got > time.Hour {
		t.Errorf("in an hour: %v", got)
	}
	for text, want := range map[string][2]int64{
		"bytes 5-9/100": {5, 100}, "bytes 0-0/*": {0, -1}, "bytes 5-9": {5, -1}, "bytes */100": {-1, 0},
		"5-9/100": {-1, 0}, "": {-1, 0},
	} {
		from, size, ok := ContentRange(http.Header{"Content-Range": {text}})
		if !ok {
			from = -1
		}
		if from != want[0] || size != want[1] {
			t.Errorf("%q: from %d, %d bytes, %t", text, from, size, ok)
		}
	}
}

// TestTransportErrors checks which transport errors are temporary and how they are reported.
func TestTransportErrors(t *testing.T) {
	refused := &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	late := &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
	forbidden := &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("h %w", ErrNotAllowed)}
	reset := &net.OpError{Op: "read", Net: "tcp", Err: syscall.ECONNRESET}
	unknown := &net.DNSError{Err: "no such host", Name: "h.invalid", IsNotFound: true}
	busy := &net.DNSError{Err: "server misbehaving", Name: "h.invalid", IsTemporary: true}
	for name, c := range map[string]struct {
		err        error
		passes     bool
		atOpen     bool // the error is not retried when a file is being opened
		told, hint string
	}{
		"refused": {refused, true, true, "cannot connect to h: connection refused",
			"check the URL and that the host is reachable from this machine"},
		"late": {late, true, false, "cannot connect to h: i/o timeout",
			"check the URL and that the host is reachable from this machine"},
		"not allowed": {forbidden, false, true, forbidden.Err.Error(), ""},
		"reset":       {reset, true, false, "h: read tcp: connection reset by peer", ""},
		"unknown": {unknown, false, false, "unknown host h.invalid",
			"check the URL and this machine's internet connection"},
		"busy":   {busy, true, false, "h: " + busy.Error(), ""},
		"cut":    {io.ErrUnexpectedEOF, true, false, "h: unexpected EOF", ""},
		"closed": {io.EOF, true, false, "h: EOF", ""},
		"certificate": {x509.UnknownAuthorityError{}, false, false, "h: x509: certificate signed by unknown authority",
			"the connection is not secure; check the URL, or set SSL_CERT_FILE to trust additional certificate authorities"},
		"no TLS": {tls.RecordHeaderError{Msg: "no handshake"}, false, false, "h: tls: no handshake",
			"the connection is not secure; check the URL, or set SSL_CERT_FILE to trust additional certificate authorities"},
		"other": {errors.New("odd"), false, false, "h: odd", ""},
	} {
		address := "https://h/a?key=secret"
		err := TransportError(t.Context(), &url.Error{
			Op: "Get", URL: address, Err: &url.Error{Op: "Get", URL: address, Err: c.err},
		})
		if _, passes := errors.AsType[*TemporaryError](err); passes != c.passes || !errors.Is(err, c.err) ||
			strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v may pass: %t", name, err, passes)
		}
		if _, passes := errors.AsType[*TemporaryError](WithoutRetryOfDial(err)); passes != (c.passes && !c.atOpen) {
			t.Errorf("%s when a file is opened: may pass: %t", name, passes)
		}
		if told := ExplainTransport(c.err, address, "h"); told.Msg != c.told || told.Hint != c.hint ||
			!errors.Is(told, c.err) {
			t.Errorf("%s: %q; %q", name, told.Msg, told.Hint)
		}
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	stopped := errors.New("stopped")
	cancel(stopped)
	if err := TransportError(ctx, refused); !errors.Is(err, stopped) {
		t.Errorf("a query that was stopped: %v", err)
	}
}
