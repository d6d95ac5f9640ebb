package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// localFiles returns the path and contents of every file under dir.
func localFiles(t *testing.T, dir string) (list []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(name)
		list = append(list, filepath.ToSlash(name)+"="+string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// directorySteps lists commands to run on a store that contains d/one, "d/in {x}/two ü", "d/in
// {x}/three" and "other". Each file contains its own name. In args, ~ represents a space.
var directorySteps = []struct {
	args string
	code int
	errs string // expected prefix of standard error
	out  string
}{
	{args: "fs get d/ d", errs: "3 files copied to d\n"},
	{args: "fs get -r d/ d", code: 1, errs: "d/in {x}/three already exists; nothing was copied; use -f to overwrite files\n"},
	{args: "fs get -f d/ d", errs: "3 files copied to d\n"},
	{args: "fs get d d", errs: "3 files copied to d/d\n"},
	{args: "fs get d/in~{x} into", errs: "2 files copied to into\n"},
	{args: "fs get d/ -", code: 1, errs: `"d/" is a directory; specify a local directory for its 3 files`},
	{args: "fs get none/ x", code: 1, errs: `"none/": no such file in the store: the directory has no files`},
	{args: "fs get none x", code: 1, errs: `"none": no such file`},
	{args: "fs du d/* --format csv", out: "what,count,bytes\nd/in {x}/,2,29\nd/one,1,5\n"},
	{args: "fs du d --format csv", out: "what,count,bytes\nd/,3,34\n"},
	{args: "fs du d/in~{x} --format csv", out: "what,count,bytes\nd/in {x}/,2,29\n"},
	{args: "fs du {d,other} --format csv", out: "what,count,bytes\nd/,3,34\nother,1,5\n"},
	{args: "fs du none", code: 1, errs: `no file or directory matches "none"`},

	{args: "fs mv other e/", errs: ""},
	{args: "fs mv d other/", errs: "3 files moved to other/\n"},
	{args: "fs mv other e/other", code: 1, errs: `"e/other" is a file, but "other" is a directory; nothing was moved`},
	{args: "fs mv other e", errs: "3 files moved to e/other/\n"},
	{args: "fs mv e e/other/x", code: 1, errs: `cannot move "e/" into its own subdirectory "e/other/x/"`},
	{args: "fs mv e/other/ f", errs: "3 files moved to f/\n"},
	{args: "fs put d/one f/in~{x}/one"},
	{args: "fs mv f/in~{x}/ f/", code: 1, errs: `"f/one": the file already exists; nothing was moved`},
	{args: "fs mv f/one one"},
	{args: "fs mv f/in~{x}/ f/", errs: "3 files moved to f/\n"},
	{args: "fs mv none/ x", code: 1, errs: `"none/": no such file in the store: the directory has no files`},
	{args: "fs mv none x", code: 1, errs: `"none": no such file`},
	{args: "fs mv f x*", code: 1, errs: `"x*": invalid file name`},
	{args: "fs ls", out: "e/other\nf/one\nf/three\nf/two ü\none\n"},

	{args: "fs rm f", code: 1, errs: `"f" is a directory; use -r to remove it and its 3 files`},
	{args: "fs rm -f f/", code: 1, errs: `"f/" is a directory; use -r to remove it and its 3 files`},
	{args: "fs rm f none one", code: 1, errs: "\"f\" is a directory; use -r to remove it and its 3 files\n\"none\": no such file in the store\n"},
	{args: "fs ls", out: "e/other\nf/one\nf/three\nf/two ü\n"},
	{args: "fs rm f/t*"},
	{args: "fs rm -r f"},
	{args: "fs rm -r f/", code: 1, errs: `"f/": no such file in the store: the directory has no files`},
	{args: "fs rm -rf f/ f none*"},
	{args: "fs rm -r none*", code: 1, errs: `no file matches "none*"`},
	{args: "fs rm /", code: 1, errs: `"/": no such file`},
	{args: "fs ls", out: "e/other\n"},
	{args: "fs rm -r *"},
	{args: "fs ls"},
}

// TestFileStoreFolders tests the `rainsql fs` commands that accept directories, on the embedded
// store and on a cluster.
func TestFileStoreFolders(t *testing.T) {
	for _, cluster := range []bool{false, true} {
		t.Run(map[bool]string{false: "embedded", true: "cluster"}[cluster], func(t *testing.T) {
			dir := t.TempDir()
			where := []string{"--data", filepath.Join(dir, "data")}
			if cluster {
				where = []string{"--connect", servers(t, dir, nil, "n1")[0]}
			}
			t.Chdir(t.TempDir())
			for _, name := range []string{"d/one", "d/in {x}/two ü", "d/in {x}/three", "other"} {
				if code, _, errs := invoke(t, name, append(where, "fs", "put", "-", name)...); code != 0 {
					t.Fatal(errs)
				}
			}
			for _, s := range directorySteps {
				args := strings.Fields(s.args)
				for i := range args {
					args[i] = strings.ReplaceAll(args[i], "~", " ")
				}
				code, out, errs := invoke(t, "", append(args, where...)...)
				if code != s.code || out != s.out || !strings.HasPrefix(errs, s.errs) || s.errs == "" && errs != "" {
					t.Errorf("rainsql %s: exit status %d, standard output %q, standard error %q\nwant %d, %q, %q",
						s.args, code, out, errs, s.code, s.out, s.errs)
				}
			}
			want := []string{
				"d/d/in {x}/three=d/in {x}/three", "d/d/in {x}/two ü=d/in {x}/two ü", "d/d/one=d/one",
				"d/in {x}/three=d/in {x}/three", "d/in {x}/two ü=d/in {x}/two ü", "d/one=d/one",
				"into/three=d/in {x}/three", "into/two ü=d/in {x}/two ü",
			}
			if got := localFiles(t, "."); !slices.Equal(got, want) {
				t.Errorf("fs get made %q", got)
			}
		})
	}
}

// TestFileAndFolderOfOneName checks that fs get fails before copying anything if the store has a
// file and a directory with the same name. A local file system cannot represent that.
func TestFileAndFolderOfOneName(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"d/a", "d/a/b/c"} {
		if code, _, errs := invoke(t, "x", "--data", "s", "fs", "put", "-", name); code != 0 {
			t.Fatal(errs)
		}
	}
	if code, _, errs := invoke(t, "", "--data", "s", "fs", "get", "d", "d"); code != 1 ||
		!strings.HasPrefix(errs, `"d/a" is both a file and a directory`) {
		t.Errorf("%d, %s", code, errs)
	}
	if _, err := os.Stat("d"); err == nil {
		t.Error("a refused fs get made the folder")
	}
	if _, out, _ := invoke(t, "", "__completeNoDesc", "--data", "s", "fs", "rm", "d/a"); !strings.HasPrefix(out,
		"d/a\nd/a/\nd/a/b/c\n") {
		t.Errorf("Tab: %q", out)
	}
}

// TestDamagedFileInFolder checks that a damaged file does not prevent the rest of its directory
// from being copied.
func TestDamagedFileInFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"d/a", "d/b"} {
		if code, _, errs := invoke(t, strings.Repeat(name, 100_000), "--data", "s", "fs", "put", "-", name); code != 0 {
			t.Fatal(errs)
		}
	}
	blocks, err := filepath.Glob("s/blocks/*")
	if err != nil || len(blocks) != 2 {
		t.Fatal(blocks, err)
	}
	text, err := os.ReadFile(blocks[0])
	if err != nil {
		t.Fatal(err)
	}
	text[150_000] ^= 1
	if err := os.WriteFile(blocks[0], text, 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errs := invoke(t, "", "--data", "s", "fs", "get", "d", "d", "--progress", "off")
	if code != 1 || !strings.HasPrefix(out, "file,fault\nd/") ||
		!strings.HasPrefix(errs, "1 file copied to d\nthe following files could not be read and were skipped:\n") {
		t.Errorf("%d, %q, %q", code, out, errs)
	}
	if got := localFiles(t, "d"); len(got) != 1 {
		t.Errorf("%d files", len(got))
	}
}
