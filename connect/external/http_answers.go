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

// IsTemporary reports whether a request that failed with the given HTTP status is worth retrying.
func IsTemporary(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported:
		return false
	}
	return status >= 500
}

// RetryAfter returns the delay in the response's Retry-After header, or 0 if there is no such
// header.
func RetryAfter(response *http.Response) time.Duration {
	text := response.Header.Get("Retry-After")
	if n, err := strconv.Atoi(text); err == nil {
		return max(0, time.Duration(n)*time.Second)
	}
	if at, err := http.ParseTime(text); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}

// TransportError converts the error from a request that got no response. It strips the url.Error
// wrapper, whose message contains the full URL including secrets, and marks retryable errors as
// temporary.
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

// WithoutRetryOfDial marks a dial error as permanent, unless it is a timeout. When a file is first
// opened, a refused connection may mean that the URL is wrong, so the error should be reported
// immediately.
func WithoutRetryOfDial(err error) error {
	if call, ok := errors.AsType[*net.OpError](err); ok && call.Op == "dial" && !call.Timeout() {
		return call
	}
	return err
}

// isResponseTimeout reports whether err is a timeout that occurred after the server accepted the
// request.
func isResponseTimeout(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return errors.Is(err, ErrSilence) || ok && timeout.Timeout() && !errors.As(err, new(*net.OpError))
}

func isCertificateError(err error) bool {
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(x509.UnknownAuthorityError)) ||
		errors.As(err, new(tls.RecordHeaderError))
}

// ExplainTransport returns a user-facing error for a request that got no response from the given
// host.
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
		e.Msg, e.Hint = "unknown host "+lookup.Name, "check the URL and this machine's internet connection"
	case isCertificateError(err):
		e.Hint = "the connection is not secure; check the URL, or set SSL_CERT_FILE to trust additional " +
			"certificate authorities"
	case isResponseTimeout(err) && !errors.Is(err, ErrSilence):
		e.Hint = timeoutHint
	case ok && call.Op == "dial":
		cause := call.Err
		if inner, ok := errors.AsType[*os.SyscallError](err); ok {
			cause = inner.Err
		}
		e.Msg, e.Hint = fmt.Sprintf("cannot connect to %s: %s",
			host, cause), "check the URL and that the host is reachable from this machine"
	}
	return e
}
