package s3_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/s3"
	"github.com/rainsql/rainsql/test/objectstore"
)

func read(t *testing.T, c external.Client, address string) (string, error) {
	t.Helper()
	f, err := c.Open(t.Context(), address, "")
	if err != nil {
		return "", err
	}
	in := external.NewInput(t.Context(), f, address, external.NewCache(), func(err error) error { return err })
	defer in.Close()
	text := make([]byte, in.Size())
	n, err := in.ReadAt(text, 0)
	if errors.Is(err, io.EOF) && n == len(text) {
		err = nil
	}
	return string(text[:n]), err
}

func write(
	t *testing.T, c external.Client, address string, mode connect.WriteMode, text string,
	end func(external.Output) error,
) error {
	t.Helper()
	out, err := c.Create(t.Context(), address, mode)
	if err != nil {
		return err
	}
	for part := range bytes.Lines([]byte(text)) {
		if _, err := out.Write(part); err != nil {
			return errors.Join(err, out.Abort())
		}
	}
	if err := out.Prepare(); err != nil {
		return errors.Join(err, out.Abort())
	}
	return errors.Join(end(out), out.Abort())
}

// large is test data that exceeds the size of one upload part.
var large = strings.Repeat(strings.Repeat("0123456789", 99_999)+"0123456789\n", 17)

func TestRoundTrip(t *testing.T) {
	store := objectstore.Start(t)
	c := s3.System.New(external.Access{Getenv: store.Getenv})
	for name, text := range map[string]string{
		"a.csv": "x\n1\n", "empty": "", "é ü&=?+%#/b c.csv": "x\n", "large": large,
	} {
		address := "s3://bucket/" + name
		if err := write(t, c, address, connect.Replace, text, external.Output.Abort); err != nil ||
			len(store.Objects("bucket/"+name)) > 0 {
			t.Errorf("%s: aborted: %v", name, err)
		}
		if err := write(t, c, address, connect.MustFail, text, external.Output.Commit); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got, err := read(t, c, address); got != text || err != nil {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
		if err := write(t, c, address, connect.MustFail, "other", external.Output.Commit); !errors.Is(err,
			fs.ErrExist) {
			t.Errorf("%s: mode error: %v", name, err)
		}
	}
	if n := store.Uploads(); n > 0 {
		t.Errorf("%d uploads are left", n)
	}
}

// TestFailingStore injects various failures at random calls. If Commit succeeds, the object must be
// complete.
func TestFailingStore(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for round := range 30 {
		store := objectstore.Start(t)
		c := s3.System.New(external.Access{Getenv: store.Getenv})
		fails := [2]int64{r.Int64N(6), r.Int64N(6)}
		var calls atomic.Int64
		store.Before = func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
			if n := calls.Add(1); n != fails[0] && n != fails[1] {
				return false, false
			}
			if round%2 == 0 {
				return false, true
			}
			w.WriteHeader(http.StatusServiceUnavailable)
			return true, false
		}
		text := []string{"x\n1\n", large}[round%5/4]
		mode := []connect.WriteMode{connect.Replace, connect.MustFail}[round%3/2]
		if err := write(t, c, "s3://b/x", mode, text, external.Output.Commit); err != nil {
			t.Errorf("round %d: %v", round, err)
		}
		if got := store.Objects("b/")["b/x"]; got != text {
			t.Errorf("round %d: %d bytes", round, len(got))
		}
		if got, err := read(t, c, "s3://b/x"); got != text || err != nil {
			t.Errorf("round %d: read %d bytes, %v", round, len(got), err)
		}
	}
}

func TestList(t *testing.T) {
	store := objectstore.Start(t)
	store.PageKeys = 3
	var want []string
	for i := range 10 {
		store.Put(fmt.Sprintf("b/2026/%d.csv", i), "x")
		store.Put(fmt.Sprintf("b/2026/%d/x y+z.csv", i), "x")
		want = append(want, fmt.Sprintf("s3://b/2026/%d.csv", i))
	}
	store.Put("b/2026/", "")
	c := s3.System.New(external.Access{Getenv: store.Getenv})
	for pattern, count := range map[string]int{
		"s3://b/2026/*.csv": 10, "s3://b/**": 20, "s3://b/*/*/x*": 10, "s3://b/2026/[13].csv": 2,
		"s3://b/2026/{1,2}/*": 2, "s3://b/2026/1.csv": 1, "s3://b/*": 0, "s3://c/*": 0,
	} {
		found, err := c.List(t.Context(), pattern)
		if err != nil || len(found) != count {
			t.Errorf("%s: %d files, %v", pattern, len(found), err)
		}
		for i, f := range found {
			if pattern == "s3://b/2026/*.csv" &&
				(f.Address != want[i] || f.Size != 1 || f.Version == "" || f.Modified.IsZero()) {
				t.Errorf("%s: %v", pattern, f)
			}
		}
	}
	if _, err := c.List(t.Context(), "s3://b/["); err == nil {
		t.Error("a pattern that is none")
	}
}

func TestRefusals(t *testing.T) {
	store := objectstore.Start(t)
	store.Put("b/x", "1")
	for name, tt := range map[string]struct {
		address, want string
		getenv        func(string) string
	}{
		"no object": {"s3://b/y", "no such object", store.Getenv},
		"no key":    {"s3://b", "URL does not name an object", store.Getenv},
		"no login": {"s3://b/x", "returned AccessDenied: as the test wants it; set AWS_ACCESS_KEY_ID",
			func(name string) string { return map[string]string{"AWS_ENDPOINT_URL": store.URL}[name] }},
		"no address": {"s3://b/x", "is not a valid HTTP or HTTPS URL", func(name string) string {
			return map[string]string{"AWS_ENDPOINT_URL": "minio"}[name]
		}},
	} {
		if _, err := read(t, s3.System.New(external.Access{Getenv: tt.getenv}), tt.address); err == nil ||
			!strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A bucket may be in a region other than the configured one.
func TestOtherRegion(t *testing.T) {
	store := objectstore.Start(t)
	store.Put("b/x", "1")
	store.Before = func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		if strings.Contains(r.Header.Get("Authorization"), "/eu-north-1/s3/") {
			return false, false
		}
		w.Header().Set("X-Amz-Bucket-Region", "eu-north-1")
		w.WriteHeader(http.StatusMovedPermanently)
		return true, false
	}
	if got, err := read(t, s3.System.New(external.Access{Getenv: store.Getenv}), "s3://b/x"); got != "1" || err != nil {
		t.Error(got, err)
	}
}
