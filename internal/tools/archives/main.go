// Command archives creates release archives. It packages each directory in an archive of the same
// name, .zip for Windows and .tar.gz otherwise, and writes a SHA256SUMS file. The output is
// reproducible on any machine.
package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

func main() {
	out := flag.String("o", "dist", "output directory for the archives")
	seconds := flag.Int64("time", 0, "modification time for all files, in Unix seconds")
	flag.Parse()
	if err := packAll(*out, time.Unix(*seconds, 0).UTC(), flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "archives:", err)
		os.Exit(1)
	}
}

func packAll(out string, at time.Time, dirs []string) error {
	var sums strings.Builder
	for _, dir := range dirs {
		name, write := filepath.Base(dir)+".tar.gz", writeTar
		if strings.Contains(name, "-windows-") {
			name, write = filepath.Base(dir)+".zip", writeZip
		}
		files, err := listFiles(dir)
		if err != nil {
			return err
		}
		f, err := os.Create(filepath.Join(out, name))
		if err != nil {
			return err
		}
		sum := sha256.New()
		if err := errors.Join(write(io.MultiWriter(f, sum), files, at), f.Close()); err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sum.Sum(nil), name)
	}
	return os.WriteFile(filepath.Join(out, "SHA256SUMS"), []byte(sums.String()), 0o644) //nolint:gosec // release files are world-readable
}

// A packedFile is a file to add to an archive.
type packedFile struct {
	path, name string
	mode       fs.FileMode
	size       int64
}

// listFiles lists the files under dir in lexical order. Their archive names start with the name of
// dir, and only the execute bits of their modes are preserved.
func listFiles(dir string) (list []packedFile, err error) {
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		name, err := filepath.Rel(filepath.Dir(dir), path)
		list = append(list, packedFile{path, filepath.ToSlash(name), 0o644 | info.Mode()&0o111, info.Size()})
		return err
	})
	return list, err
}

func writeTar(to io.Writer, files []packedFile, at time.Time) error {
	packed, err := gzip.NewWriterLevel(to, gzip.BestCompression)
	if err != nil {
		return err
	}
	w := tar.NewWriter(packed)
	for _, f := range files {
		if err := w.WriteHeader(&tar.Header{
			Name: f.name, Mode: int64(f.mode), Size: f.size, ModTime: at, Format: tar.FormatUSTAR,
		}); err != nil {
			return err
		}
		if err := copyFile(w, f.path); err != nil {
			return err
		}
	}
	return errors.Join(w.Close(), packed.Close())
}

func writeZip(to io.Writer, files []packedFile, at time.Time) error {
	w := zip.NewWriter(to)
	for _, f := range files {
		head := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: at}
		head.SetMode(f.mode)
		part, err := w.CreateHeader(head)
		if err != nil {
			return err
		}
		if err := copyFile(part, f.path); err != nil {
			return err
		}
	}
	return w.Close()
}

func copyFile(to io.Writer, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, f)
	return errors.Join(err, f.Close())
}
