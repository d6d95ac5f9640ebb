package s3_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/s3"
	"github.com/rainsql/rainsql/test/objectstore"
)

// TestRefusedCalls rejects each request of an operation in turn. The operation must return the
// cause and leave no object or parts behind.
func TestRefusedCalls(t *testing.T) {
	writing := func(mode connect.WriteMode, text string) func(external.Client) (string, error) {
		return func(c external.Client) (string, error) {
			return "", write(t, c, "s3://b/new", mode, text, external.Output.Commit)
		}
	}
	browse := func(typed string) func(external.Client) (string, error) {
		return func(c external.Client) (string, error) {
			list, err := c.(external.Browser).Browse(t.Context(), typed)
			text := ""
			for _, e := range list {
				text += fmt.Sprint(e.Address, " ", e.Size, "|")
			}
			return text, err
		}
	}
	for name, tt := range map[string]struct {
		use  func(external.Client) (string, error)
		want string
	}{
		"write":        {writing(connect.Replace, "x\n"), ""},
		"write anew":   {writing(connect.MustFail, "x\n"), ""},
		"write parts":  {writing(connect.Replace, large), ""},
		"read":         {func(c external.Client) (string, error) { return read(t, c, "s3://b/a/1.csv") }, "one"},
		"read nothing": {func(c external.Client) (string, error) { return read(t, c, "s3://b/empty") }, ""},
		"list": {func(c external.Client) (string, error) {
			f, err := c.List(t.Context(), "s3://b/**")
			return fmt.Sprint(len(f)), err
		}, "5"},
		"buckets":       {browse("s3://b"), "s3://b/ 0|s3://bc/ 0|"},
		"folders":       {browse("s3://b/"), "s3://b/a/ 0|s3://b/é +/ 0|s3://b/empty 0|"},
		"in a folder":   {browse("s3://b/a/1"), "s3://b/a/1.csv 3|s3://b/a/11 1|"},
		"in a named é+": {browse("s3://b/é +/"), "s3://b/é +/x 1|"},
	} {
		for at, more := int64(0), true; more; at++ {
			store := objectstore.Start(t)
			for name, text := range map[string]string{
				"b/a/1.csv": "one", "b/a/11": "1", "b/a/2": "2", "b/a/": "", "b/é +/x": "x", "b/empty": "",
				"bc/x": "x", "c/x": "x",
			} {
				store.Put(name, text)
			}
			var calls atomic.Int64
			store.Before = func(w http.ResponseWriter, _ *http.Request) (answered, dropAnswer bool) {
				if calls.Add(1) != at {
					return false, false
				}
				w.WriteHeader(http.StatusForbidden)
				return true, false
			}
			got, err := tt.use(s3.System.New(external.Access{Getenv: store.Getenv}))
			more = at == 0 || at <= calls.Load()
			written := len(store.Objects("b/new"))
			switch {
			case at == 0 || !more:
				if err != nil || got != tt.want || (written > 0) != strings.HasPrefix(name, "write") {
					t.Errorf("%s: %s, not %s, %d objects, %v", name, got, tt.want, written, err)
				}
			case !errors.Is(err, fs.ErrPermission) || written > 0 || store.Uploads() > 0:
				t.Errorf("%s, call %d is refused: %d objects, %d uploads are left, %v",
					name, at, written, store.Uploads(), err)
			}
		}
	}
}

// TestWanderingBucket checks that a request fails instead of looping if every response names a
// different region.
func TestWanderingBucket(t *testing.T) {
	store := objectstore.Start(t)
	store.Put("b/x", "1")
	var calls atomic.Int64
	store.Before = func(w http.ResponseWriter, _ *http.Request) (answered, dropAnswer bool) {
		w.Header().Set("X-Amz-Bucket-Region", fmt.Sprint("region-", calls.Add(1)))
		w.WriteHeader(http.StatusMovedPermanently)
		return true, false
	}
	if _, err := read(t, s3.System.New(external.Access{Getenv: store.Getenv}), "s3://b/x"); err == nil ||
		calls.Load() != 2 {
		t.Errorf("%v, after %d calls", err, calls.Load())
	}
}
