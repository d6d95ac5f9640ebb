package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestBackup copies directories into a store, backs up the store, and restores it to a cluster.
func TestBackup(t *testing.T) {
	addrs := servers(t, t.TempDir(), nil, "n1")
	t.Chdir(t.TempDir())
	t.Setenv("XDG_DATA_HOME", filepath.Join(t.TempDir(), "data"))
	for name, text := range map[string]string{
		"in/a.csv": "n\n1\n", "in/below/b.csv": "n\n2\n", "in/below/empty": "", "other/a.csv": "n\n3\n", "bad/a*": "x",
		"plain": "text",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("..", "in/loop"); err != nil {
		t.Fatal(err)
	}
	steps := []struct {
		args string
		code int
		out  string
		errs string // expected prefix of standard error
	}{
		{args: "fs put in logs/", errs: "3 files copied to logs/\n1 skipped: symbolic links to directories, devices and pipes are not copied"},
		{args: "fs put in logs", code: 1, errs: "in is a directory; end the destination with /, as in 'rainsql fs put in logs/'\n"},
		{args: "fs put in logs/", code: 1, errs: `"logs/a.csv": the file already exists; nothing was copied; use -f to overwrite files`},
		{args: "fs put -f other logs/", errs: "1 file copied to logs/\n"},
		{args: "fs put plain logs/", errs: ""},
		{args: "fs put bad logs/", code: 1, errs: `"logs/a*": invalid file name`},
		{args: "fs ls", out: "logs/a.csv\nlogs/below/b.csv\nlogs/below/empty\nlogs/plain\n"},
		{args: "backup saved", errs: "backed up 4 files, 12B (12B new)\n"},
		{args: "backup saved", errs: "backed up 4 files, 12B (0B new)\n"},
		{args: "--data saved fs cat logs/a.csv", out: "n\n3\n"},
		{args: "--data saved fs rm logs/a.csv", code: 1, errs: "the directory is a backup"},
		{args: "--data saved fs put plain x", code: 1, errs: "the directory is a backup"},
		{args: "--data saved fs check", errs: "4 files, 3 blocks"},
		{args: "--data saved backup saved", code: 2, errs: "rainsql: saved is the file store itself"},
		{args: "restore nothing", code: 1, errs: "nothing does not contain a backup\n"},
		{args: "restore saved", errs: "0 files restored, 4 already present\n"},
		{args: "fs put -f in logs/", errs: "3 files copied"},
		{args: "restore saved", code: 1, errs: `"logs/a.csv": the file already exists and differs from the backup; nothing was copied (use -f to overwrite)`},
		{args: "restore -f saved", errs: "1 file restored, 3 already present\n"},
		{args: "restore saved other/*", code: 1, errs: "0 files restored"},
		{args: "restore --connect @ saved logs/below/**", errs: "2 files restored, 0 already present\n"},
		{args: "restore --connect @ saved", errs: "2 files restored, 2 already present\n"},
		{args: "fs cat --connect @ logs/a.csv", out: "n\n3\n"},
		{args: "backup --connect @ saved", code: 1,
			errs: "saved contains a backup that has no files in common with this store"},
		{args: "backup -f --connect @ saved", errs: "backed up 4 files, 12B (12B new)\n"},
		{args: "--data saved fs cat logs/below/b.csv", out: "n\n2\n"},
		{args: "backup -f saved", errs: "backed up 4 files, "},
		{args: "restore --cluster --connect @ saved", code: 1,
			errs: "saved does not contain cluster settings, tokens or jobs"},
	}
	for _, s := range steps {
		code, out, errs := invoke(t, "", strings.Fields(strings.ReplaceAll(s.args, "@", addrs[0]))...)
		if code != s.code || out != s.out || !strings.HasPrefix(errs, s.errs) || s.errs == "" && errs != "" {
			t.Errorf("rainsql %s: exit status %d, standard output %q, standard error %q\nwant %d, %q, %q",
				s.args, code, out, errs, s.code, s.out, s.errs)
		}
	}
}
