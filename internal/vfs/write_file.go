package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
)

// TmpSuffix is the suffix of the temporary file that WriteFile writes before renaming it.
const TmpSuffix = ".tmp"

// WriteFile atomically creates or replaces a file, so that it is never visible with partial
// contents. The new name is durable only after SyncDir.
func WriteFile(disk FS, name string, data []byte) error {
	return writeAndRename(disk, name, func(f File) error {
		_, err := f.WriteAt(data, 0)
		return err
	})
}

// WriteFrom is like WriteFile but copies the given number of bytes from a reader.
func WriteFrom(disk FS, name string, from io.Reader, size int64) error {
	return writeAndRename(disk, name, func(f File) error {
		n, err := io.CopyBuffer(struct{ io.Writer }{io.NewOffsetWriter(f, 0)}, io.LimitReader(from, size),
			make([]byte, 256<<10))
		if err == nil && n < size {
			err = io.ErrUnexpectedEOF
		}
		return err
	})
}

func writeAndRename(disk FS, name string, write func(File) error) error {
	tmp := name + TmpSuffix
	if err := disk.Remove(tmp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := disk.Create(tmp)
	if err != nil {
		return err
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = disk.Rename(tmp, name)
	}
	if err != nil {
		_ = disk.Remove(tmp) // a leftover temporary file is harmless
	}
	return err
}

// ReadFile reads a small file. It returns an error if the file is larger than maxBytes.
func ReadFile(disk FS, name string, maxBytes int) ([]byte, error) {
	f, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // a close error does not matter, because the file was only read
	info, err := disk.Stat(name)
	if err != nil {
		return nil, err
	}
	buf := make([]byte, min(int(info.Size), maxBytes)+1)
	n, err := f.ReadAt(buf, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if n > maxBytes {
		return nil, fmt.Errorf("%s is longer than %d bytes", disk.Path(name), maxBytes)
	}
	return buf[:n], nil
}
