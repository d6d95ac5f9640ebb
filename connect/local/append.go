package local

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
)

// An append copies a temporary file to the end of its target. First, the temporary file gets a
// trailer that records the target's original size, and is renamed to a well-known name. The renamed
// file is called the target's *mark*. If the process is killed, readers skip the copied rows while
// the mark exists, and the next append removes them. Removing the mark commits the rows.

// markEnd is the format of a mark's fixed-length trailer, which records the size of the target
// before the append.
const markEnd = "\n%020d rainsql append\n"

// markPath returns the path of the append mark for a file.
func markPath(path string) string {
	dir, base := filepath.Split(path)
	return dir + "." + base + ".append"
}

// appendToTarget locks the target and appends the temporary file to it, leaving the mark in place.
// After a failure, the target is truncated to its original size.
func (w *Writer) appendToTarget() error {
	t, err := w.openToAppend()
	if err != nil {
		return err
	}
	end, err := t.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if w.mustBeEmpty && end > 0 {
		return w.overtakenError(nil)
	}
	if now, err := t.Stat(); err != nil || w.origInfo != nil && (!os.SameFile(w.origInfo, now) || end < w.origSize) {
		// The target was replaced, and the new file may have different columns or no header.
		return cmp.Or(err, w.overtakenError(nil))
	}
	if _, err := fmt.Fprintf(w.f, markEnd, end); err != nil {
		return err
	}
	if err := w.f.Sync(); err != nil {
		return err
	}
	mark := markPath(w.target)
	if err := renameBeside(w.f.Name(), mark); err != nil {
		return err
	}
	w.marked, w.end = true, end
	// Sync the directory first. Otherwise, a power failure could keep the rows but lose the mark.
	if err := syncDir(filepath.Dir(w.target)); err != nil {
		return err
	}
	if w.lines {
		err = endLine(t, end)
	}
	if err == nil {
		_, err = io.Copy(t, io.NewSectionReader(w.f, 0, w.size))
	}
	if err == nil {
		err = t.Sync()
	}
	return err
}

// openToAppend opens and locks the target. It also removes any rows left by an append whose process
// was killed.
func (w *Writer) openToAppend() (*os.File, error) {
	if err := w.lockTarget(os.O_RDWR); err != nil {
		return nil, err
	}
	return w.locked, removeKilledRows(w.locked, w.target)
}

// endLine appends a newline to a text file that does not end with one.
func endLine(t *os.File, size int64) error {
	if size == 0 {
		return nil
	}
	var last [1]byte
	if _, err := t.ReadAt(last[:], size-1); err != nil || last[0] == '\n' {
		return err
	}
	_, err := t.Write([]byte{'\n'})
	return err
}

// A killedAppend describes an append whose process was killed before finishing, as recorded in the
// append's mark file.
type killedAppend struct {
	end   int64 // size of the target before the append
	rows  io.ReaderAt
	size  int64 // size of the appended rows in bytes
	files []*os.File
	names []string // names of the files that belong to the append
}

func (k *killedAppend) close() {
	for _, f := range k.files {
		_ = f.Close() // the file was only read, so the error does not matter
	}
}

// openOptional opens a file, returning nil and no error if the file does not exist or this process
// cannot open it with the given flags.
func openOptional(path string, flag int) (*os.File, error) {
	f, err := vfs.OpenFile(path, flag, 0)
	for _, none := range []error{
		fs.ErrNotExist, fs.ErrPermission, syscall.EROFS, syscall.ENAMETOOLONG, syscall.ENOTDIR,
	} {
		if errors.Is(err, none) {
			return nil, nil
		}
	}
	return f, err
}

// readMark returns the append recorded in the mark for path, or nil if there is no mark.
func readMark(path string) (*killedAppend, error) {
	name := markPath(path)
	mark, err := openOptional(name, os.O_RDONLY)
	if mark == nil {
		return nil, err
	}
	k := &killedAppend{files: []*os.File{mark}, names: []string{name}}
	if ok, err := k.read(path, mark); !ok || err != nil {
		k.close()
		return nil, err
	}
	return k, nil
}

// read parses the mark file for path. The ok result is false if the file is not a valid mark.
func (k *killedAppend) read(path string, mark *os.File) (ok bool, err error) {
	info, err := mark.Stat()
	if err != nil {
		return false, err
	}
	last := make([]byte, len(fmt.Sprintf(markEnd, 0)))
	k.rows, k.size = mark, info.Size()-int64(len(last))
	if k.size >= 0 {
		if _, err := mark.ReadAt(last, k.size); err != nil {
			return false, err
		}
		if n, err := fmt.Sscanf(string(last), markEnd, &k.end); n == 1 && err == nil {
			return true, nil
		}
	}
	return k.readEarlier(path, mark)
}

// readEarlier parses a mark in the format of earlier releases, which names a separate temporary
// file.
func (k *killedAppend) readEarlier(path string, mark *os.File) (ok bool, err error) {
	text, err := io.ReadAll(io.NewSectionReader(mark, 0, 1024))
	if err != nil {
		return false, err
	}
	name := ""
	if n, err := fmt.Sscanf(string(text), "%d %s", &k.end, &name); n != 2 || err != nil ||
		name != filepath.Base(name) || !strings.HasSuffix(name, ".tmp") {
		return false, nil //nolint:nilerr // not a mark
	}
	name = filepath.Join(filepath.Dir(path), name)
	rows, err := openOptional(name, os.O_RDONLY)
	if rows == nil {
		return false, err
	}
	k.files, k.names = append(k.files, rows), append(k.names, name)
	info, err := rows.Stat()
	if err != nil {
		return false, err
	}
	k.rows, k.size = rows, info.Size()
	return true, nil
}

// holdsKilledAppend reports whether a temporary file from an earlier release may hold the rows of a
// killed append to path.
func holdsKilledAppend(path, temporary string) bool {
	k, err := readMark(path)
	if k == nil {
		return err != nil
	}
	defer k.close()
	return len(k.names) > 1 && k.names[1] == temporary
}

// endBeforeKilledAppend returns the size that a file had before a killed append. The ok result is
// false if there was no such append, or if the bytes beyond that size differ from what the append
// would have written.
func endBeforeKilledAppend(f *os.File, path string) (end int64, ok bool, err error) {
	k, err := readMark(path)
	if k == nil {
		return 0, false, err
	}
	defer k.close()
	info, err := f.Stat()
	if err != nil || info.Size() <= k.end {
		return 0, false, err
	}
	have := bufio.NewReader(io.NewSectionReader(f, k.end, info.Size()-k.end))
	line, err := have.Peek(1)
	if err != nil {
		return 0, false, err
	}
	if line[0] == '\n' { // this newline may have been added by endLine
		var first [1]byte
		if _, err := k.rows.ReadAt(first[:], 0); err != nil && !errors.Is(err, io.EOF) {
			return 0, false, err
		}
		if first[0] != '\n' {
			_, _ = have.Discard(1)
		}
	}
	ok, err = hasPrefix(io.NewSectionReader(k.rows, 0, k.size), have)
	return k.end, ok, err
}

// hasPrefix reports whether the contents of the first reader start with the contents of the second.
func hasPrefix(want, have io.Reader) (bool, error) {
	a, b := make([]byte, 64<<10), make([]byte, 64<<10)
	for {
		n, err := io.ReadFull(have, b)
		ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !ended {
			return false, err
		}
		if _, err := io.ReadFull(want, a[:n]); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		if ended || !bytes.Equal(a[:n], b[:n]) {
			return bytes.Equal(a[:n], b[:n]), nil
		}
	}
}

// removeKilledRows removes the rows and the mark of a killed append. The caller must hold the
// file's lock, which ensures that no append is in progress.
func removeKilledRows(f *os.File, path string) error {
	end, ok, err := endBeforeKilledAppend(f, path)
	if ok {
		err = errors.Join(f.Truncate(end), f.Sync())
	}
	if err != nil {
		return err
	}
	return removeMark(path)
}

// removeKilledAppend truncates a file to its size before a killed append, so that other programs no
// longer see the partial rows. If this process lacks permission, the rows stay and readers skip
// them.
func removeKilledAppend(path string) {
	mark, err := openFile(markPath(path))
	if err != nil {
		return
	}
	defer mark.Close() //nolint:errcheck // opened only for locking
	if free, _ := vfs.TryLock(mark, false); !free {
		return // the append is still in progress
	}
	f, err := vfs.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close() //nolint:errcheck // also releases the lock
	if free, _ := vfs.TryLock(f, false); !free {
		return
	}
	if finishInterrupted(filepath.Dir(path)) == nil { // a journal may show that the rows were committed after all
		_ = removeKilledRows(f, path)
	}
}

// removeMark removes the mark for path, if any.
func removeMark(path string) error {
	names := []string{markPath(path)}
	k, err := readMark(path)
	if err != nil {
		return err
	}
	if k != nil {
		names = k.names
		k.close()
	}
	for _, name := range names {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
