package connect_test

import (
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestPaths checks how each path is classified, which local path it maps to, and whether it is a
// glob.
func TestPaths(t *testing.T) {
	t.Setenv("HOME", "/home/ann")
	const local, stored, external = "local", "stored", "external"
	for _, c := range []struct {
		path, place, onDisk string
		pattern             bool
		name                string // the path, without the query and fragment if it is a URL
	}{
		{".", local, ".", false, "."}, {"..", local, "..", false, ".."},
		{"./a.csv", local, "./a.csv", false, "./a.csv"}, {"../a*.csv", local, "../a*.csv", true, "../a*.csv"},
		{"/a/b?", local, "/a/b?", true, "/a/b?"},
		{"~", local, "/home/ann", false, "~"}, {"~/a[1-3]", local, "/home/ann/a[1-3]", true, "~/a[1-3]"},
		{"~bob/a", stored, "~bob/a", false, "~bob/a"},
		{"file://a.csv", local, "a.csv", false, "file://a.csv"},
		{"file:///a.csv", local, "/a.csv", false, "file:///a.csv"}, {"./a://b", local, "./a://b", false, "./a://b"},
		{"a.csv", stored, "a.csv", false, "a.csv"}, {".a.csv", stored, ".a.csv", false, ".a.csv"},
		{"...", stored, "...", false, "..."}, {"logs/{a,b}", stored, "logs/{a,b}", true, "logs/{a,b}"},
		{"a#b", stored, "a#b", false, "a#b"},
		{"s3://b/*.csv", external, "s3://b/*.csv", true, "s3://b/*.csv"},
		{"https://h/a.csv?b=1#c", external, "https://h/a.csv?b=1#c", false, "https://h/a.csv"},
		{"http://h/a{1}", external, "http://h/a{1}", false, "http://h/a{1}"},
		{"https://?", external, "https://?", false, "https://"},
	} {
		place := ""
		for name, is := range map[string]bool{
			local: connect.IsLocal(c.path), stored: connect.IsStored(c.path), external: connect.IsExternal(c.path),
		} {
			if is {
				place += name
			}
		}
		disk, err := connect.LocalPath(c.path)
		if place != c.place || disk != c.onDisk || err != nil || connect.HasPattern(c.path) != c.pattern ||
			connect.FileName(c.path) != c.name {
			t.Errorf("%s: %s, on disk %s, %v, a pattern: %t, its name %s",
				c.path, place, disk, err, connect.HasPattern(c.path), connect.FileName(c.path))
		}
	}
	t.Setenv("HOME", "")
	if path, err := connect.LocalPath("~/a"); err == nil {
		t.Errorf("without a home directory: %s", path)
	}
}

func TestOtherDelimiter(t *testing.T) {
	for row, want := range map[string]string{
		"a,b": "", "": "", "a;b|c": ";", "a|b;c": "|", "a\tb;": `\t`, ";": ";", "\t": `\t`,
	} {
		if got := connect.OtherDelimiter(row); got != want {
			t.Errorf("%q: %q, not %q", row, got, want)
		}
	}
}
