package external

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// stoppedServer sends response headers and then stalls.
type stoppedServer struct{}

func (stoppedServer) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: stoppedBody{r.Context()}}, nil
}

type stoppedBody struct{ ctx context.Context }

func (b stoppedBody) Read([]byte) (int, error) {
	<-b.ctx.Done()
	return 0, b.ctx.Err()
}

func (stoppedBody) Close() error { return nil }

func TestAnswerThatStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://example.invalid", nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := (&limitedTransport{next: stoppedServer{}, timeout: defaultTimeout}).RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		began := time.Now()
		if _, err := io.ReadAll(answer.Body); !errors.Is(err, ErrSilence) || time.Since(began) != defaultTimeout {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}

func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		busy := &TemporaryError{Err: errors.New("busy"), After: 7 * time.Second}
		calls, began := 0, time.Now()
		err := Retry(t.Context(), func() (bool, error) {
			if calls++; calls < 3 {
				return false, busy
			}
			return false, nil
		})
		if err != nil || time.Since(began) != 14*time.Second {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		busy.After = 0
		calls, began = 0, time.Now()
		err = Retry(t.Context(), func() (bool, error) { calls++; return false, busy })
		if !errors.Is(err, busy.Err) || calls != maxAttempts || time.Since(began) < 10*time.Second ||
			time.Since(began) > 40*time.Second {
			t.Errorf("%v after %d calls in %v", err, calls, time.Since(began))
		}
		calls = 0
		// progress resets the attempt count
		err = Retry(t.Context(), func() (bool, error) { calls++; return calls < 100, busy })
		if !errors.Is(err, busy.Err) || calls < 100 {
			t.Errorf("%v after %d calls", err, calls)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := Retry(ctx, func() (bool, error) { return true, busy }); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}

func TestAllowedAddresses(t *testing.T) {
	own := func() ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("2001:db8::2")}, nil
	}
	for ip, allowed := range map[string]bool{
		"127.0.0.1": false, "::1": false, "::ffff:127.0.0.2": false, "169.254.1.1": false, "fe80::1%eth0": false,
		"0.0.0.0": false, "0.1.2.3": false,
		"10.0.0.2": false, "::ffff:10.0.0.2": false, "2001:db8::2": false, "2001:db8::2%eth0": false,
		"fd00:ec2::254": false,
		"10.0.0.1":      true, "192.0.2.1": true, "2001:db8::1": true,
	} {
		if err := AllowAllBut(own)(netip.MustParseAddr(ip)); (err == nil) != allowed {
			t.Errorf("%s: %v", ip, err)
		}
	}
	unknown := func() ([]netip.Addr, error) { return nil, errors.ErrUnsupported }
	if err := AllowAllBut(unknown)(netip.MustParseAddr("192.0.2.1")); !errors.Is(err, ErrNotAllowed) {
		t.Errorf("without the machine's addresses: %v", err)
	}
	check, err := AllowList([]string{
		"https://*.example.org/public", "s3://logs", "s3://mixed/public", "http://10.0.0.1:8080/",
	})
	if err != nil {
		t.Fatal(err)
	}
	for address, allowed := range map[string]bool{
		"https://a.example.org/public/x.csv": true, "https://a.example.org/public": true,
		"https://a.example.org/publicity": false, "https://a.example.org/public/../x": false,
		"https://example.org/public/x": false, "https://evil-example.org/public/x": false,
		"http://a.example.org/public/x": false, "https://a.example.org:8443/public/x": false,
		"s3://logs/50%.csv": true, "s3://mixed/public/a?.csv": true, "s3://mixed/public?/x": false,
		"s3://mixed/publi%63/x":                  false,
		"s3://mixed/private/{*,/../../public/x}": false, "s3://mixed/private/../public/x": false,
		"s3://mixed/public/a..b": true,
		"s3://logs/a/b":          true, "s3://logs2/a": false, "http://10.0.0.1:8080/x": true,
		"http://10.0.0.1/x":                          false,
		"https://a.example.org@evil.example/public/": false,
	} {
		if err := check(address); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
	for _, entry := range []string{"example.org", "https://", "s3:///logs", "//example.org/", "https://exa mple.org"} {
		if _, err := AllowList([]string{"s3://logs", entry}); err == nil {
			t.Errorf("%q is taken for the beginning of an address", entry)
		}
	}
}

func TestAddressesOfTheLink(t *testing.T) {
	if err := AllowOthers(netip.IPv6LinkLocalAllNodes()); !errors.Is(err, ErrNotAllowed) {
		t.Error(err)
	}
}

func TestInvalidAddressIsNotAllowed(t *testing.T) {
	if allows("https://h/", "https://h/100%") {
		t.Error("it is allowed")
	}
}

// This test only evaluates the IP check for each local address. It makes no connections.
func TestOwnAddressesAreRefused(t *testing.T) {
	check := AllowAllBut(MachineAddresses("", "198.51.100.7:7400"))
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	list := []netip.Addr{netip.MustParseAddr("198.51.100.7")}
	for _, a := range addresses {
		list = append(list, netip.MustParsePrefix(a.String()).Addr())
	}
	for _, ip := range list {
		if err := check(ip); !errors.Is(err, ErrNotAllowed) {
			t.Errorf("%s: %v", ip, err)
		}
	}
	if err := check(netip.MustParseAddr("198.51.100.8")); err != nil {
		t.Error(err)
	}
}
