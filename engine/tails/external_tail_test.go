package tails_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/objectstore"
)

// Each poll finds the new and modified objects, and a later process resumes from the saved
// position.
func TestExternalTail(t *testing.T) {
	objects := objectstore.Start(t)
	at := places.NewStore(sdfs.Config{FS: disks.New()}, nil, false).
		Reach(places.NewExternalClients(external.Access{Getenv: objects.Getenv}))
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	from := tails.Positions{}
	const path = "s3://b/log/*.csv"
	open := func() tails.Tail {
		return tails.NewExternalTail(at, path, of, from, func(text string) { t.Log(text) })
	}
	tail := open()
	look := func(what string, lag string, want ...string) {
		t.Helper()
		list, err := tail.FindNewRanges(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got := []string{}
		for _, r := range list {
			got = append(got, fmt.Sprintf("%s %d-%d", r.Name, r.From, r.To))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, not %q", what, got, want)
		}
		if now := fmt.Sprint(tail.Lag()); now != lag {
			t.Errorf("%s: %s bytes and files wait, not %s", what, now, lag)
		}
		tail.MarkRead()
	}
	look("nothing is there", "0 0", []string{}...)
	objects.Put("b/log/1.csv", "id\n1\n")
	objects.Put("b/log/2.csv", "")
	objects.Put("b/log/3.csv", "id\n33\n")
	look("three have come, one of them empty", "11 3", "s3://b/log/1.csv 0-5", "s3://b/log/3.csv 0-6")
	look("nothing is new", "0 0", []string{}...)
	objects.Put("b/log/4.csv", "")
	look("an empty one has come, of which nothing waits", "0 0", []string{}...)
	objects.Put("b/log/1.csv", "id\n1\n2\n")
	look("one has grown", "7 1", "s3://b/log/1.csv 5-7")
	objects.Put("b/log/1.csv", "id\n3\n2\n4")
	look("one has other rows", "8 1", "s3://b/log/1.csv 0-8")
	objects.Put("b/log/1.csv", "id\n3\n2\n4\n5")
	look("the last row gets its newline", "10 1", "s3://b/log/1.csv 9-10")
	objects.Put("b/log/1.csv", "id\n3\n2\n4\n55\n")
	look("the last row has grown", "12 1", "s3://b/log/1.csv 9-12")
	for _, middle := range []string{"7", "8"} {
		objects.Put("b/log/6.csv", "id\n"+strings.Repeat("1\n", 1000)+middle+strings.Repeat("\n1", 1000))
		look("only the middle differs", "4004 1", "s3://b/log/6.csv 0-4004")
	}
	from.External = map[string]tails.ExternalPosition{}
	tail.SavePosition(path, from)
	tail = open()
	look("another process goes on", "0 0", []string{}...)
	objects.Put("b/log/5.csv", "id\n5\n")
	if err := tail.SkipPresent(t.Context()); err != nil {
		t.Fatal(err)
	}
	objects.Put("b/log/6.csv", "id\n6\n")
	look("what was there is passed over", "5 1", "s3://b/log/6.csv 0-5")
	objects.Put("b/log/5.csv", "id\n5\n7\n")
	look("a skipped one has grown", "7 1", "s3://b/log/5.csv 5-7")

	saved := from.External[path].Files["s3://b/log/6.csv"]
	saved.Contents = nil
	from.External[path].Files["s3://b/log/6.csv"] = saved
	tail = open()
	look("a position of an earlier release", "0 0", []string{}...)
	objects.Put("b/log/6.csv", "id\n6\n8\n")
	look("it has no fingerprint", "7 1", "s3://b/log/6.csv 0-7")
	if err := at.Close(); err != nil {
		t.Error(err)
	}
}

// A failed listing, an object that changes before it is read, and an unknown format are all errors,
// and no object is skipped.
func TestExternalTailFails(t *testing.T) {
	objects := objectstore.Start(t)
	at := places.NewStore(sdfs.Config{FS: disks.New()}, nil, false).
		Reach(places.NewExternalClients(external.Access{Getenv: objects.Getenv}))
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	follow := func(path string, of analyze.Table) tails.Tail {
		return tails.NewExternalTail(at, path, of, tails.Positions{}, func(text string) { t.Log(text) })
	}
	expect := func(what string, err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, not %s", what, err, want)
		}
	}
	unknown := follow("nowhere://b/*.csv", of)
	_, err := unknown.FindNewRanges(t.Context())
	expect("a listing", err, "nowhere://")
	expect("a listing to be passed over", unknown.SkipPresent(t.Context()), "nowhere://")

	objects.Put("b/log/1.csv", "id\n1\n")
	tail := follow("s3://b/log/*.csv", of)
	if list, err := tail.FindNewRanges(t.Context()); err != nil || len(list) != 1 {
		t.Fatal(list, err)
	}
	objects.Put("b/log/1.csv", "id\n1\n2\n")
	_, err = tail.FindNewRanges(t.Context())
	expect("a replaced object", err, "s3://b/log/1.csv")

	objects.Put("b/odd/1.what", "id\n1\n")
	_, err = follow("s3://b/odd/*", analyze.Table{Schema: of.Schema}).FindNewRanges(t.Context())
	expect("an unknown format", err, "1.what")
	if err := at.Close(); err != nil {
		t.Error(err)
	}
}
