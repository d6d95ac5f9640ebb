package engine_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/objectstore"
)

// TestRefusedRequests makes an object store reject each request in turn while a query reads,
// follows or writes objects. The query must return that error, change no other storage, and leave
// no incomplete upload.
func TestRefusedRequests(t *testing.T) {
	drain := make(chan struct{})
	close(drain)
	for _, tc := range []struct {
		text string
		job  bool
		out  string            // expected rows
		new  map[string]string // expected new objects and stored files
	}{
		{text: "FROM 's3://b/in/*.csv' SORT n", out: "n,s\n1,x\n2,y\n3,z\n"},
		{text: "FROM 's3://b/nameless' SORT line DESC", out: "line\nn\n8\n7\n"},
		{text: "FROM 's3://b/in/1.csv' AS a JOIN 's3://b/in/2.csv' AS o ON a.n < o.n TRANSFORM o.s", out: "s\nz\nz\n"},
		{text: "FROM 's3://b/in/1.csv' TEE INTO 'own.csv' FILTER n > 1 INTO 's3://b/new.csv'",
			new: map[string]string{"b/new.csv": "n,s\n2,y\n", "own.csv": "n,s\n1,x\n2,y\n"}},
		{text: "FROM 's3://b/in/1.csv' INTO 's3://b/by/{s}.csv'",
			new: map[string]string{"b/by/x.csv": "n,s\n1,x\n", "b/by/y.csv": "n,s\n2,y\n"}},
		{text: "FROM 's3://b/in/*.csv' FOLLOW FILTER n <> 2 INTO 'own.csv'", job: true,
			new: map[string]string{"own.csv": "n,s\n1,x\n3,z\n"}},
	} {
		run := func(refused int64) (requests int64, out string, found map[string]string, err error) {
			objects, disk := objectstore.Start(t), disks.New()
			for name, text := range map[string]string{
				"in/1.csv": "n,s\n1,x\n2,y\n", "in/2.csv": "n,s\n3,z\n", "nameless": "n\n7\n8\n",
			} {
				objects.Put("b/"+name, text)
			}
			var count atomic.Int64
			objects.Before = func(w http.ResponseWriter, _ *http.Request) (answered, dropAnswer bool) {
				if count.Add(1) == refused {
					w.WriteHeader(http.StatusForbidden)
					return true, false
				}
				return false, false
			}
			cfg, h := Store(disk), &recorder{}
			cfg.Parallelism, cfg.External = 1, places.NewExternalClients(external.Access{Getenv: objects.Getenv})
			e := engine.New(cfg)
			if tc.job {
				err = e.RunJob(context.Background(), engine.Job{
					Text: tc.text, Folder: countsFolder, Drain: drain, Report: func(engine.JobStatus) {},
				})
			} else {
				err = e.NewSession(nil).Run(t.Context(), "test", tc.text, h)
			}
			check(t, e.Close())
			found = objects.Objects("b/")
			maps.Copy(found, contents(t, disk.Restart(true, 0)))
			maps.DeleteFunc(found, func(name, _ string) bool {
				return strings.HasPrefix(name, "b/in/") || name == "b/nameless" || strings.HasPrefix(name, "system/")
			})
			if n := objects.Uploads(); n > 0 {
				err = errors.Join(err, fmt.Errorf("%d uploads are left", n))
			}
			return count.Load(), h.String(), found, err
		}
		requests, out, found, err := run(0)
		if err != nil || out != tc.out || !maps.Equal(found, tc.new) || requests == 0 {
			t.Errorf("%s: %v after %d requests, gives %q and leaves %q", tc.text, err, requests, out, found)
		}
		for at := int64(1); at <= requests; at++ {
			_, _, found, err := run(at)
			if err == nil || !strings.Contains(err.Error(), "403 Forbidden") || strings.Contains(err.Error(), "left") ||
				found["own.csv"] != "" && !tc.job {
				t.Errorf("%s, request %d of %d: %v, and there are %q",
					tc.text, at, requests, err, slices.Sorted(maps.Keys(found)))
			}
		}
	}
}
