package follow

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

func statPath(path string) (fileStat, error) {
	f, err := openFile(path)
	if err != nil {
		return fileStat{}, err
	}
	s, err := statFile(f)
	return s, errors.Join(err, f.Close())
}

func statFile(f *os.File) (fileStat, error) {
	var s windows.ByHandleFileInformation
	if err := windows.GetFileInformationByHandle(windows.Handle(f.Fd()), &s); err != nil {
		return fileStat{}, &fs.PathError{Op: "stat", Path: f.Name(), Err: err}
	}
	return fileStat{
		key: Key{
			Dev: uint64(s.VolumeSerialNumber), Ino: uint64(s.FileIndexHigh)<<32 | uint64(s.FileIndexLow),
			Born: s.CreationTime.Nanoseconds(),
		},
		size:    int64(s.FileSizeHigh)<<32 | int64(s.FileSizeLow),
		mod:     s.LastWriteTime.Nanoseconds(),
		regular: s.FileAttributes&windows.FILE_ATTRIBUTE_DIRECTORY == 0,
		removed: s.NumberOfLinks == 0,
	}, nil
}

// openFile opens a file or directory for reading without preventing other processes from renaming
// or removing it.
func openFile(path string) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	const share = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	h, err := windows.CreateFile(name, windows.GENERIC_READ, share, nil, windows.OPEN_EXISTING,
		windows.FILE_ATTRIBUTE_NORMAL|windows.FILE_FLAG_BACKUP_SEMANTICS, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

func maxOpenFiles() int { return 4096 }
