package follow

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// failingFile fails one chosen read or write.
type failingFile struct {
	conntest.File
	out       map[int64]byte
	calls, at int
}

func (f *failingFile) call() error {
	if f.calls++; f.calls == f.at {
		return syscall.EIO
	}
	return nil
}

func (f *failingFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.call(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, off)
}

func (f *failingFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.call(); err != nil {
		return 0, err
	}
	for i := 0; i < len(p); i += 1000 { // sample enough bytes to identify the ranges written
		f.out[off+int64(i)] = p[i]
	}
	return len(p), nil
}

// TestUnpackTo checks that the first block and everything after the given offset are decompressed,
// and that I/O errors are returned.
func TestUnpackTo(t *testing.T) {
	text := make([]byte, 7*step/2)
	for i := range text {
		text[i] = byte(i / 1000)
	}
	for _, from := range []int64{-1000, 0, step, step + 1, 2*step - 1, 2 * step, 3*step + 5, int64(len(text))} {
		calls := 0
		for at := 0; at <= calls; at++ {
			f := &failingFile{File: conntest.File{Data: text}, out: map[int64]byte{}, at: at}
			size, err := decompressTo(f, f, from)
			if at > 0 {
				if !errors.Is(err, syscall.EIO) {
					t.Errorf("from %d, call %d of %d fails: %v", from, at, calls, err)
				}
				continue
			}
			calls = f.calls
			if err != nil || size != int64(len(text)) {
				t.Errorf("from %d: %d bytes, %v", from, size, err)
			}
			for piece := 0; piece < len(text); piece += step {
				b, there := f.out[int64(piece)]
				if want := piece == 0 || int64(min(len(text), piece+step)) > from; there != want ||
					there && b != text[piece] {
					t.Errorf("from %d: the piece at %d is there: %t", from, piece, there)
				}
			}
		}
	}
}

// TestCompressedCopy checks that a compressed copy is distinguished from unrelated and truncated
// files.
func TestCompressedCopy(t *testing.T) {
	var text strings.Builder
	for i := 0; text.Len() < 5*step/2; i++ {
		fmt.Fprintf(&text, "line %d of a log\n", i)
	}
	own := text.String()
	in := strings.NewReader(own)
	head, _ := fingerprintAt(in, fingerprintBytes)
	tail, _ := fingerprintAt(in, int64(len(own)))
	pack := func(text string) []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		if _, err := w.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	whole := pack(own)
	for i, c := range []struct {
		data    []byte
		known   content
		begins  string
		isCopy  bool
		isWhole bool
	}{
		{whole, content{head: head, tail: tail}, own, true, true},
		{whole, content{head: head, last: tail}, own, true, true},
		{pack(own + "more\n"), content{head: head, tail: tail}, own, true, true},
		{pack("x" + own[1:]), content{head: head, tail: tail}, "x" + own[1:], false, true},
		{pack(own[:len(own)-2] + "x\n"), content{head: head, tail: tail}, own, false, true},
		{pack(own[:step/2]), content{head: head, tail: tail}, own, false, true},
		{whole[:len(whole)/3], content{head: head, tail: tail}, own, false, false},
		{[]byte(own), content{head: head, tail: tail}, "", false, false}, // not actually compressed
		{whole, content{tail: tail}, own, false, true},                   // no head fingerprint
	} {
		path, size := filepath.Join(t.TempDir(), "app.log.1.gz"), int64(len(c.data))
		if err := os.WriteFile(path, c.data, 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.known.isInCompressedFile(file, size, ".gz"); got != c.isCopy {
			t.Errorf("%d: it is a copy: %t", i, got)
		}
		begins := c.begins[:min(len(c.begins), fingerprintBytes)]
		if got := string(firstBytes(file, size, path)); got != begins {
			t.Errorf("%d: it begins with %.30q, not %.30q", i, got, begins)
		}
		if got := string(firstBytes(file, size, "app.log")); got != string(c.data[:fingerprintBytes]) {
			t.Errorf("%d: read as it is, it begins with %.30q", i, got)
		}
		c.known.read = int64(len(own)) - 100
		rest, n, err := c.known.decompressUnread(file, size, ".gz")
		if c.isWhole != (err == nil) {
			t.Errorf("%d: it is unpacked: %v", i, err)
		}
		if c.isCopy && err == nil {
			b := make([]byte, 100)
			if _, err := rest.ReadAt(b, c.known.read); err != nil || n < int64(len(own)) ||
				string(b) != own[c.known.read:] {
				t.Errorf("%d: %d bytes, which end in %q, %v", i, n, b, err)
			}
		}
		if err == nil {
			err = rest.Close()
		} else {
			err = nil
		}
		if err = errors.Join(err, file.Close()); err != nil {
			t.Error(err)
		}
	}
}

// TestNoRoomForUnpackedCopy checks what happens if the unread rows of a compressed copy cannot be
// decompressed. The failure must be recorded, and the follower must stop reading that file.
func TestNoRoomForUnpackedCopy(t *testing.T) {
	const text = "one\ntwo\n"
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(text))
	dir := t.TempDir()
	path := filepath.Join(dir, "app.log.1.gz")
	if err := errors.Join(err, w.Close(), os.WriteFile(path, packed.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	head, _ := fingerprintAt(strings.NewReader(text), 4)
	c := &content{read: 4, head: head, tail: head, gone: true}
	t.Setenv("TMPDIR", filepath.Join(dir, "missing"))
	t.Setenv("TMP", filepath.Join(dir, "missing"))
	if (&Follower{}).continueInCompressed(c, file, int64(packed.Len()), ".gz") || !c.gone || c.lostErr == nil {
		t.Errorf("gone: %t, %v", c.gone, c.lostErr)
	}
}
