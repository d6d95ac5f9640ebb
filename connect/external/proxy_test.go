package external

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestProxy checks that requests go through the operator's proxy unless they target a forbidden IP
// address. The proxy itself may have any address. The requests run in a subprocess because a
// process reads its proxy settings only once.
func TestProxy(t *testing.T) {
	if os.Getenv("RAINSQL_TEST_PROXIED") != "" {
		requestByProxy(t)
		return
	}
	var asked []string
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.RequestURI)
	}))
	defer proxy.Close()
	again := exec.Command(os.Args[0], "-test.run=^TestProxy$", "-test.v")
	again.Env = append(os.Environ(), "RAINSQL_TEST_PROXIED=1", "HTTP_PROXY="+proxy.URL, "http_proxy="+proxy.URL,
		"NO_PROXY=", "no_proxy=")
	if out, err := again.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if got, want := strings.Join(asked, " "), "http://files.invalid/a http://192.0.2.7/b"; got != want {
		t.Errorf("the proxy was asked for %q, not %q", got, want)
	}
}

func requestByProxy(t *testing.T) {
	errRefused := errors.New("may not be reached")
	client := &http.Client{Transport: NewTransport(Access{CheckIP: func(ip netip.Addr) error {
		if ip.IsLoopback() || ip.IsPrivate() { // this also forbids the proxy's own address
			return errRefused
		}
		return nil
	}})}
	for _, request := range []struct {
		url     string
		refused bool
	}{
		{"http://files.invalid/a", false}, {"http://192.0.2.7/b", false}, {"http://10.1.2.3/", true},
		{"http://[::ffff:10.1.2.3]/", true},
	} {
		answer, err := client.Get(request.url)
		if err == nil {
			err = answer.Body.Close()
		}
		if errors.Is(err, errRefused) != request.refused || !request.refused && err != nil {
			t.Errorf("%s: %v", request.url, err)
		}
	}
}
