package external

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"syscall"
	"time"
)

const (
	dialTimeout = 10 * time.Second
	// defaultTimeout limits both the wait for a response and the duration of each stall while the
	// body is being read. It is long because some servers generate an export before sending the
	// first byte.
	defaultTimeout  = 2 * time.Minute
	timeoutVariable = "RAINSQL_HTTP_TIMEOUT"
)

// ErrSilence indicates that a response stalled. Test for it with errors.Is.
var ErrSilence = errors.New("the response stalled; " + timeoutHint)

const timeoutHint = "set " + timeoutVariable + " to a longer timeout, such as 10m"

// NewTransport returns an HTTP transport that connects only to addresses that the access policy
// allows. It cancels stalled responses. It does not decompress bodies, so offsets refer to the
// stored bytes.
func NewTransport(access Access) http.RoundTripper {
	d := &dialer{access: access}
	t := &limitedTransport{timeout: defaultTimeout}
	if access.Getenv != nil && access.Getenv(timeoutVariable) != "" {
		if t.timeout, _ = time.ParseDuration(access.Getenv(timeoutVariable)); t.timeout <= 0 {
			t.err = errors.New(timeoutVariable + " must be a duration, such as 90s or 10m")
		}
	}
	t.next = &http.Transport{
		Proxy: d.findProxy, DialContext: d.dial, ForceAttemptHTTP2: true, DisableCompression: true,
		TLSClientConfig: &tls.Config{RootCAs: access.RootCAs}, TLSHandshakeTimeout: dialTimeout,
		ResponseHeaderTimeout: t.timeout, ExpectContinueTimeout: time.Second,
		IdleConnTimeout: 90 * time.Second, MaxIdleConnsPerHost: maxRequestsPerHost,
	}
	return t
}

// A dialer connects only to addresses that the access policy allows, and to the operator's proxy,
// which is always allowed.
type dialer struct {
	access  Access
	proxies sync.Map // set of host:port addresses of the proxies in use
}

func (d *dialer) findProxy(r *http.Request) (*url.URL, error) {
	proxy, err := http.ProxyFromEnvironment(r)
	if proxy == nil || err != nil || d.access.CheckIP == nil {
		return proxy, err
	}
	// Only IP addresses can be checked here. The proxy resolves host names, so it must filter those
	// itself.
	if ip, err := netip.ParseAddr(r.URL.Hostname()); err == nil {
		if err := d.access.CheckIP(ip.Unmap()); err != nil {
			return nil, err
		}
	}
	port := cmp.Or(proxy.Port(),
		map[string]string{"https": "443", "socks5": "1080", "socks5h": "1080"}[proxy.Scheme], "80")
	d.proxies.Store(net.JoinHostPort(proxy.Hostname(), port), true)
	return proxy, nil
}

func (d *dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if _, isProxy := d.proxies.Load(address); isProxy {
		return Access{}.Dial(ctx, network, address)
	}
	return d.access.Dial(ctx, network, address)
}

// Dial connects to an address if CheckIP allows it.
func (a Access) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	to := &net.Dialer{Timeout: dialTimeout, KeepAlive: 30 * time.Second}
	if a.CheckIP != nil {
		// The Control function runs after DNS resolution.
		to.Control = func(_, address string, _ syscall.RawConn) error {
			found, err := netip.ParseAddrPort(address)
			if err != nil {
				return err
			}
			return a.CheckIP(found.Addr().Unmap())
		}
	}
	return to.DialContext(ctx, network, address)
}

// A limitedTransport limits the concurrent requests per host and cancels stalled responses.
type limitedTransport struct {
	next    http.RoundTripper
	timeout time.Duration
	err     error // configuration error, returned by every request
	hosts   hostLimit
}

// RoundTrip implements http.RoundTripper.
func (t *limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.err != nil {
		return nil, t.err
	}
	release, err := t.hosts.acquire(r.Context(), r.URL.Host)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	response, err := t.next.RoundTrip(r.WithContext(ctx))
	if err != nil {
		release()
		cancel(nil)
		return nil, err
	}
	if response.StatusCode != http.StatusPartialContent || r.Header.Get("Range") == "" {
		release() // release the slot now, since a streamed file may stay open for the entire query
	}
	response.Body = &limitedBody{
		ReadCloser: response.Body, ctx: ctx, cancel: cancel, timeout: t.timeout, release: release,
	}
	return response, nil
}

type limitedBody struct {
	io.ReadCloser
	ctx     context.Context
	cancel  context.CancelCauseFunc
	timeout time.Duration
	release func()
}

// Read implements io.Reader.
func (b *limitedBody) Read(p []byte) (int, error) {
	silence := time.AfterFunc(b.timeout, func() { b.cancel(ErrSilence) })
	defer silence.Stop()
	n, err := b.ReadCloser.Read(p)
	if err != nil && errors.Is(context.Cause(b.ctx), ErrSilence) {
		err = ErrSilence
	}
	return n, err
}

// Close cancels the request and releases its slot.
func (b *limitedBody) Close() error {
	defer b.release()
	b.cancel(nil)
	return b.ReadCloser.Close()
}
