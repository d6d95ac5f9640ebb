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
	"strconv"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/secrets"
)

// IsTemporary tells whether a server that answers with a status may answer otherwise after a while.
func IsTemporary(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported:
		return false
	}
	return status >= 500
}

// RetryAfter returns how long an answer asks to wait; 0: it does not say.
func RetryAfter(answer *http.Response) time.Duration {
	text := answer.Header.Get("Retry-After")
	if n, err := strconv.Atoi(text); err == nil {
		return max(0, time.Duration(n)*time.Second)
	}
	if at, err := http.ParseTime(text); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}

// TransportError is the error of a request without an answer. Go's own has the whole address in its text, secrets too.
func TransportError(ctx context.Context, err error) error {
	for {
		outer, ok := errors.AsType[*url.Error](err)
		if !ok {
			break
		}
		err = outer.Err
	}
	lookup, noName := errors.AsType[*net.DNSError](err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case noName && lookup.IsNotFound, isCertificateError(err), errors.Is(err, ErrNotAllowed):
		return err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.As(err, new(net.Error)):
		return &TemporaryError{Err: err}
	}
	return err
}

// WithoutRetryOfDial has a server that refuses connections told at once when a file is opened: the address may be wrong.
func WithoutRetryOfDial(err error) error {
	if call, ok := errors.AsType[*net.OpError](err); ok && call.Op == "dial" && !call.Timeout() {
		return call
	}
	return err
}

// isResponseTimeout reports whether a server accepted a request and then took too long.
func isResponseTimeout(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return errors.Is(err, ErrSilence) || ok && timeout.Timeout() && !errors.As(err, new(*net.OpError))
}

func isCertificateError(err error) bool {
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(tls.RecordHeaderError))
}

// ExplainTransport makes an error for users of a request without an answer from a host.
func ExplainTransport(err error, address, host string) *connect.Error {
	e := &connect.Error{File: secrets.Mask(address), Msg: fmt.Sprintf("%s: %s", host, err), Err: err}
	call, ok := errors.AsType[*net.OpError](err)
	switch lookup := (*net.DNSError)(nil); {
	case errors.Is(err, ErrNotAllowed):
		e.Msg = err.Error()
		if ok && call.Err != nil {
			e.Msg = call.Err.Error()
		}
	case errors.As(err, &lookup) && lookup.IsNotFound:
		e.Msg, e.Hint = "there is no host "+lookup.Name, "check the address, and whether this machine reaches the internet"
	case isCertificateError(err):
		e.Hint = "the connection is not safe: check the address; SSL_CERT_FILE names further authorities to trust"
	case isResponseTimeout(err) && !errors.Is(err, ErrSilence):
		e.Hint = timeoutHint
	case ok && call.Op == "dial":
		cause := call.Err
		if inner, ok := errors.AsType[*os.SyscallError](err); ok {
			cause = inner.Err
		}
		e.Msg, e.Hint = fmt.Sprintf("%s cannot be reached: %s", host, cause), "check the address, and whether this machine reaches it"
	}
	return e
}
