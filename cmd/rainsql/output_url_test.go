package main

import (
	"io"
	"maps"
	"os"
	"testing"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/test/objectstore"
)

func TestURLsAsFileArguments(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	store := objectstore.Start(t)
	for _, name := range []string{
		"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY",
	} {
		t.Setenv(name, store.Getenv(name))
	}
	if err := os.WriteFile("t.csv", []byte("id\n1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"convert", "t.csv", "s3://b/a.csv"}, {"describe", "s3://b/a.csv"},
		{"-c", "FROM 's3://b/a.csv'", "-o", "s3://b/b.csv"},
	} {
		if code, _, errs := invoke(t, "", args...); code != 0 {
			t.Errorf("%q: %s", args, errs)
		}
	}
	if code, _, _ := invoke(t, "", "-c", "FROM './t.csv' ASSERT id > 1", "-o", "s3://b/failed.csv"); code == 0 {
		t.Error("the assertion holds")
	}
	if got := store.Objects("b/"); !maps.Equal(got, map[string]string{"b/a.csv": "id\n1\n", "b/b.csv": "id\n1\n"}) {
		t.Errorf("%q", got)
	}

	err := places.WriteFile("s3://b/a.csv", func(w io.Writer) error {
		if code, _, errs := invoke(t, "", "-c", "SELECT 2 AS id INTO 's3://b/a.csv'"); code != 0 {
			t.Error(errs)
		}
		_, err := io.WriteString(w, "id\n3\n")
		return err
	})
	if got := store.Objects("b/")["b/a.csv"]; err == nil || got != "id\n2\n" {
		t.Errorf("a concurrent write was replaced by %q (%v)", got, err)
	}
}
