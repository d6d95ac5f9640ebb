package s3

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// scriptedStore handles requests without a network. It implements http.RoundTripper.
type scriptedStore func(w http.ResponseWriter, r *http.Request) (breaksOff bool)

func (s scriptedStore) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	breaksOff := s(w, r)
	answer := w.Result()
	if breaksOff {
		answer.Body = io.NopCloser(io.MultiReader(answer.Body, iotest.ErrReader(io.ErrUnexpectedEOF)))
	}
	return answer, nil
}

// clientOf returns a client for the given store. The settings argument is the client's environment.
func clientOf(store scriptedStore, settings map[string]string) *client {
	c := newClient(external.Access{Getenv: func(name string) string { return settings[name] }}).(*client)
	_ = c.prepare() // later calls return the same error
	c.http = &http.Client{Transport: store}
	c.restricted = c.http
	return c
}

// uses lists a sample call for each client method that takes a URL.
var uses = map[string]func(ctx context.Context, c *client, address string) error{
	"open": func(ctx context.Context, c *client, a string) error { _, err := c.Open(ctx, a, ""); return err },
	"list": func(ctx context.Context, c *client, a string) error { _, err := c.List(ctx, a); return err },
	"create": func(ctx context.Context, c *client, a string) error {
		_, err := c.Create(ctx, a, connect.MustFail)
		return err
	},
	"browse": func(ctx context.Context, c *client, a string) error { _, err := c.Browse(ctx, a); return err },
}

// TestWrongSettings checks that every method reports an invalid endpoint, profile or URL without
// sending a request.
func TestWrongSettings(t *testing.T) {
	config := filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(config, []byte("[default]\nsso_session = x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		settings      map[string]string
		address, want string
	}{
		{map[string]string{"AWS_ENDPOINT_URL": "ftp://127.0.0.1"}, "s3://b/x",
			"AWS_ENDPOINT_URL is not a valid HTTP or HTTPS URL"},
		{map[string]string{"AWS_CONFIG_FILE": config}, "s3://b/x", `AWS profile "default" is invalid`},
		{nil, "s3://b/", "s3://b/: URL does not name an object"},
	} {
		for name, use := range uses {
			if name == "browse" && c.settings == nil { // Browse accepts a partial URL
				continue
			}
			client := clientOf(func(http.ResponseWriter, *http.Request) bool {
				t.Errorf("%s: a request is sent", name)
				return false
			}, c.settings)
			if err := use(t.Context(), client, c.address); err == nil || !strings.HasPrefix(err.Error(), c.want) {
				t.Errorf("%s: %v, want %s", name, err, c.want)
			}
		}
	}
	if err := clientOf(nil, map[string]string{"AWS_ENDPOINT_URL": "https://127.0.0.1"}).prepare(); err != nil {
		t.Errorf("an endpoint with TLS: %v", err)
	}
}

// TestAnswersThatBreakOff checks that truncated responses to Open and List are retried.
func TestAnswersThatBreakOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const text = "<ListBucketResult><Contents><Key>x</Key></Contents></ListBucketResult>"
		calls := 0
		c := clientOf(func(w http.ResponseWriter, _ *http.Request) (breaksOff bool) {
			w.Header().Set("Content-Length", strconv.Itoa(len(text)))
			calls++
			if calls%2 == 1 {
				_, _ = io.WriteString(w, text[:10])
				return true
			}
			_, _ = io.WriteString(w, text)
			return false
		}, nil)
		if f, err := c.Open(t.Context(), "s3://b/x", ""); err != nil || string(f.Head) != text {
			t.Errorf("the object: %v, %v", f, err)
		}
		if list, err := c.List(t.Context(), "s3://b/*"); err != nil || len(list) != 1 {
			t.Errorf("the list: %v, %v", list, err)
		}
	})
}

// TestListThatIsNoXML checks that a proxy's error page is not mistaken for an empty listing.
func TestListThatIsNoXML(t *testing.T) {
	c := clientOf(func(w http.ResponseWriter, _ *http.Request) bool {
		_, _ = io.WriteString(w, "Please log in")
		return false
	}, nil)
	if list, err := c.List(t.Context(), "s3://b/*"); err == nil ||
		!strings.Contains(err.Error(), "cannot parse the response") {
		t.Error(list, err)
	}
}

// TestRefusalInOwnRegion checks that a request is not retried if the error response names the same
// region that the request used.
func TestRefusalInOwnRegion(t *testing.T) {
	calls := 0
	c := clientOf(func(w http.ResponseWriter, _ *http.Request) bool {
		calls++
		w.Header().Set("X-Amz-Bucket-Region", defaultRegion)
		w.WriteHeader(http.StatusForbidden)
		return false
	}, nil)
	if _, err := c.List(t.Context(), "s3://b/*"); !errors.Is(err, fs.ErrPermission) || calls != 1 {
		t.Errorf("%v, after %d calls", err, calls)
	}
}

// TestUploadEndsAtRefusedPart checks that a rejected part is reported when the next part is
// written, not only at the end.
func TestUploadEndsAtRefusedPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out, err := clientOf(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodPut {
				w.WriteHeader(http.StatusForbidden)
			}
			_, _ = io.WriteString(w, "<Result><UploadId>1</UploadId></Result>")
			return false
		}, nil).Create(t.Context(), "s3://b/x", connect.Replace)
		if err != nil {
			t.Fatal(err)
		}
		part := make([]byte, partBytes)
		for i := 0; i < 3 && err == nil; i++ {
			_, err = out.Write(part)
			synctest.Wait()
		}
		if !errors.Is(err, fs.ErrPermission) {
			t.Error(err)
		}
		if err := out.Abort(); err != nil {
			t.Error(err)
		}
	})
}

// TestListWithoutItsRest checks that a truncated listing without a continuation token is an error
// rather than a partial table.
func TestListWithoutItsRest(t *testing.T) {
	c := clientOf(func(w http.ResponseWriter, _ *http.Request) bool {
		_, _ = io.WriteString(w, "<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>x</Key></Contents></ListBucketResult>")
		return false
	}, nil)
	if list, err := c.List(t.Context(), "s3://b/*"); err == nil ||
		!strings.Contains(err.Error(), "truncated listing without a continuation token") {
		t.Error(list, err)
	}
}
