package completion_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/objectstore"
)

// Files are offered only where the query can use them, and only if their names can be typed.
func TestOfferedFiles(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Chdir(t.TempDir())
	objects := objectstore.Start(t)
	objects.Put("b/a.csv", "n\n")
	objects.Put("b/a\tb.csv", "n\n")
	own, err := sdfs.Open(t.Context(), sdfs.Config{FS: disks.New()})
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(os.WriteFile("a.sh", nil, 0o600), os.WriteFile("b.csv", nil, 0o600),
		os.WriteFile(home+"/h.csv", []byte("own\n1\n"), 0o600),
		own.Append(t.Context(), "logs/a.csv", []byte("n\n")))
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		remote     bool
		text, want string
	}{
		{false, "FROM './", "'./b.csv' './a.sh'"},
		{false, "FROM range(1) TRANSFORM USING EXEC './", "'./a.sh' './b.csv'"},
		{false, "FROM 'logs", "'logs/"},
		{false, "FROM 's3://b/", "'s3://b/a.csv'"},
		{false, "FROM '~/*.csv' DROP ", "own"},
		{true, "FROM './", ""},
		{true, "FROM './*.csv' DROP ", ""},
		{true, "FROM range(1) INTO './", "'./b.csv' './a.sh'"},
	} {
		e := engine.New(engine.Config{
			Log: strictLog(t), Files: own.Store, Remote: tc.remote,
			External: places.NewExternalClients(external.Access{Getenv: objects.Getenv}),
		})
		if got := offered(t, e.NewSession(nil), tc.text, 9); got != tc.want {
			t.Errorf("%s, remote: %t: %s, not %s", tc.text, tc.remote, got, tc.want)
		}
	}
	if err := own.Close(); err != nil {
		t.Error(err)
	}
}

// Store listings and cluster tables are fetched again after five seconds.
func TestListingsAreRenewed(t *testing.T) {
	t.Chdir(t.TempDir())
	now, column := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC), ""
	e := engine.New(engine.Config{
		Log: strictLog(t), Store: sdfs.Config{FS: disks.New()}, Now: func() time.Time { return now },
		Listings: func(context.Context, string) (listing.Table, error) { return listing.NewTextTable(column), nil },
	})
	store, err := e.Store(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := e.NewSession(nil)
	for _, step := range []struct {
		after                time.Duration
		name, files, columns string
	}{{0, "a", "'a'", "a"}, {5*time.Second - 1, "b", "'a'", "a"}, {1, "c", "'a' 'b' 'c'", "c"}} {
		now, column = now.Add(step.after), step.name
		if err := store.Append(t.Context(), step.name, []byte("x")); err != nil {
			t.Fatal(err)
		}
		if files, columns := offered(t, s, "FROM '", 9), offered(t, s, "FROM system.nodes DROP ",
			9); files != step.files || columns != step.columns {
			t.Errorf("%+v: %s, and %s", step, files, columns)
		}
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
}
