package sdfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

// inputOf returns an InputFile that writes text in two parts.
func inputOf(name, text string) InputFile {
	return InputFile{Name: name, Size: int64(len(text)), Copy: func(_ context.Context, to io.Writer) error {
		_, err := io.WriteString(to, text[:len(text)/2])
		_, more := io.WriteString(to, text[len(text)/2:])
		return errors.Join(err, more)
	}}
}

// TestWriteAll writes more files than fit in one group and checks the reported progress.
func TestWriteAll(t *testing.T) {
	s := openTiny(t)
	var list []InputFile
	bytes := int64(0)
	for i := range groupFiles + 20 {
		text := strings.Repeat("x", i%7) + fmt.Sprint(i)
		list, bytes = append(list, inputOf(fmt.Sprint("f/", i), text)), bytes+int64(len(text))
	}
	last := int64(0)
	files, err := s.WriteAll(t.Context(), list, WriteOptions{Progress: func(done, total int64) {
		if done < last || total != bytes {
			t.Errorf("%d after %d, of %d bytes; there are %d", done, last, total, bytes)
		}
		last = done
	}})
	if err != nil || files != len(list) || last != bytes {
		t.Errorf("%d of %d files, %d of %d bytes: %v", files, len(list), last, bytes, err)
	}
	if info, err := s.Stat(t.Context(), "f/505"); err != nil || info.Size != int64(len("x505")) {
		t.Errorf("%+v, %v", info, err)
	}
}

// TestWriteAllGoesOn checks that SkipFailed skips unreadable files, and that an existing file is
// replaced only if Replace is set.
func TestWriteAllGoesOn(t *testing.T) {
	s := openTiny(t)
	broken := errors.New("broken")
	bad := inputOf("b", "bbbb")
	bad.Copy = func(_ context.Context, to io.Writer) error {
		_, err := io.WriteString(to, "bb")
		return errors.Join(err, broken)
	}
	list := []InputFile{inputOf("a", "aa"), bad, inputOf("c", "cc")}
	if files, err := s.WriteAll(t.Context(), list, WriteOptions{}); files != 0 || !errors.Is(err, broken) {
		t.Errorf("%d files, %v", files, err)
	}
	var failed []string
	files, err := s.WriteAll(t.Context(), list, WriteOptions{SkipFailed: func(in InputFile, err error) bool {
		failed = append(failed, in.Name)
		return errors.Is(err, broken)
	}})
	if err != nil || files != 2 || fmt.Sprint(failed) != "[b]" {
		t.Errorf("%d files, failed %v, %v", files, failed, err)
	}
	if _, err := s.Stat(t.Context(), "b"); !errors.Is(err, ErrNotFound) {
		t.Errorf("half of a file is there: %v", err)
	}
	again := inputOf("a", "new text")
	if _, err := s.WriteAll(t.Context(), []InputFile{again}, WriteOptions{}); !errors.Is(err, ErrExists) {
		t.Errorf("a file was replaced: %v", err)
	}
	again.Replace = true
	if files, err := s.WriteAll(t.Context(), []InputFile{again}, WriteOptions{}); err != nil || files != 1 {
		t.Errorf("%d files, %v", files, err)
	}
	if info, err := s.Stat(t.Context(), "a"); err != nil || info.Size != int64(len("new text")) {
		t.Errorf("%+v, %v", info, err)
	}
}
