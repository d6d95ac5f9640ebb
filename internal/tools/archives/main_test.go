package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestPackAll checks that archives contain the files with the right modes, and that their bytes do
// not depend on modification times or the umask.
func TestPackAll(t *testing.T) {
	at := time.Unix(1_700_000_000, 0)
	var first map[string][]byte
	for _, mode := range []os.FileMode{0o755, 0o711} {
		dir := t.TempDir()
		var sources []string
		for _, name := range []string{"p-1-linux-amd64", "p-1-windows-amd64"} {
			source := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Join(source, "completions"), 0o755); err != nil {
				t.Fatal(err)
			}
			for file, mode := range map[string]os.FileMode{"p": mode, "completions/p.bash": mode &^ 0o111} {
				if err := os.WriteFile(filepath.Join(source, file), []byte(file), mode); err != nil {
					t.Fatal(err)
				}
			}
			sources = append(sources, source)
		}
		if err := packAll(dir, at, sources); err != nil {
			t.Fatal(err)
		}
		made := map[string][]byte{}
		for _, name := range []string{"p-1-linux-amd64.tar.gz", "p-1-windows-amd64.zip", "SHA256SUMS"} {
			text, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			if made[name] = text; first != nil && !bytes.Equal(text, first[name]) {
				t.Errorf("%s has other bytes the second time", name)
			}
		}
		first = made
	}

	packed, err := gzip.NewReader(bytes.NewReader(first["p-1-linux-amd64.tar.gz"]))
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for r := tar.NewReader(packed); ; {
		head, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		got += fmt.Sprintf("%s %o %d %v\n", head.Name, head.Mode, head.Size, head.ModTime.Equal(at))
	}
	if want := "p-1-linux-amd64/completions/p.bash 644 18 true\np-1-linux-amd64/p 755 1 true\n"; got != want {
		t.Errorf("the .tar.gz has\n%s", got)
	}
	z, err := zip.NewReader(bytes.NewReader(first["p-1-windows-amd64.zip"]), int64(len(first["p-1-windows-amd64.zip"])))
	if err != nil || len(z.File) != 2 || z.File[1].Name != "p-1-windows-amd64/p" || !z.File[1].Modified.Equal(at) {
		t.Errorf("%v, %v", z, err)
	}
}
