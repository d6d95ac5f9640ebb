package archive_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/archive"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// zipOf builds an archive in which each file contains its own name.
func zipOf(t *testing.T, names ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range names {
		w, err := z.Create(name)
		if err == nil && !strings.HasSuffix(name, "/") {
			_, err = io.WriteString(w, name)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestMembers checks which member of an archive is selected, and the error that is returned if no
// member can be selected.
func TestMembers(t *testing.T) {
	var ten []string
	for i := range 10 {
		ten = append(ten, fmt.Sprintf("%d.csv", i))
	}
	const several = "t.zip: the archive contains multiple files: "
	for _, tc := range []struct {
		names  []string
		member string
		want   string // the selected file, or a prefix of the error
	}{
		{[]string{"a.csv"}, "", "a.csv"},
		{[]string{"a.txt"}, "", "a.txt"},
		{[]string{"read.me", "in/", "in/a.csv", "notes.txt"}, "", "in/a.csv"},
		{[]string{"__MACOSX/a.csv", "a.csv", ".b.csv", "in/.c.csv"}, "", "a.csv"},
		{[]string{"a.csv", "B.csv"}, "b.CSV", "B.csv"},
		{[]string{"a.txt", "b.txt"}, "b.txt", "b.txt"},
		{[]string{"a.txt", "b.txt"}, "", several + "a.txt, b.txt; select one after the file name: (member = 'a.txt')"},
		{[]string{"a.csv", "b.csv", "c"}, "", several + "a.csv, b.csv, c; select one"},
		{ten, "", several + strings.Join(ten, ", ") + "; select one"},
		{append(ten, "more"), "", several + strings.Join(ten, ", ") + ", …; select one"},
		{[]string{"table.csv"}, "tabel.csv", `t.zip: the archive does not contain tabel.csv; did you mean "table.csv"?`},
		{nil, "", "t.zip: the archive contains no files"},
		{[]string{"in/", ".hidden"}, "a", "t.zip: the archive contains no files"},
	} {
		in, name, err := archive.Open(conntest.File{Data: zipOf(t, tc.names...)}, tc.member, "t.zip",
			func(name string) bool { return strings.HasSuffix(name, ".csv") })
		if err != nil {
			if !strings.HasPrefix(err.Error(), tc.want) ||
				errors.Is(err, connect.ErrEmpty) != strings.HasSuffix(tc.want, "contains no files") {
				t.Errorf("%q, member %q: %v, want %s", tc.names, tc.member, err, tc.want)
			}
			continue
		}
		text := make([]byte, 100)
		n, err := in.ReadAt(text, 0)
		if name != tc.want || string(text[:n]) != tc.want || !errors.Is(err, io.EOF) {
			t.Errorf("%q, member %q: %s with %q, %v, want %s", tc.names, tc.member, name, text[:n], err, tc.want)
		}
		if err := in.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestRefusals checks the errors for files that are not archives and for members that cannot be
// decompressed.
func TestRefusals(t *testing.T) {
	whole := zipOf(t, "a.csv")
	unknown := bytes.Clone(whole)
	index := bytes.LastIndex(unknown, []byte("PK\x01\x02"))
	unknown[index+10] = 97 // the compression method
	for want, in := range map[string]conntest.File{
		"t: cannot read a zip archive from a pipe":                            {Data: whole, Stream: true},
		"t: not a valid zip archive: zip: not a valid":                        {Data: whole[:len(whole)-1]},
		"t: a.csv cannot be decompressed: zip: unsupported compression algor": {Data: unknown},
	} {
		if _, _, err := archive.Open(in, "", "t", func(string) bool { return true }); err == nil ||
			!strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	for head, want := range map[string]bool{
		"PK\x03\x04": true, string(whole): true, "PK\x03": false, "PK,a": false, "": false,
	} {
		if archive.IsZip([]byte(head)) != want {
			t.Errorf("%q: not %t", head, want)
		}
	}
}
