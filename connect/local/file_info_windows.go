package local

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// keepAttributes does nothing. On Windows, the new file inherits its permissions from the
// directory.
func keepAttributes(*os.File, string, fs.FileInfo) error { return nil }

// isOwn reports whether a journal belongs to the current user. Another user's journal cannot be
// trusted, because it could name arbitrary files. A journal owned by the Administrators group is
// accepted only by an elevated process.
func isOwn(f *os.File) bool {
	facts, err := windows.GetSecurityInfo(windows.Handle(f.Fd()), windows.SE_FILE_OBJECT,
		windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return false
	}
	owner, _, err := facts.Owner()
	if err != nil {
		return false
	}
	token := windows.GetCurrentProcessToken()
	user, err := token.GetTokenUser()
	if err != nil {
		return false
	}
	own := owner.Equals(user.User.Sid) || owner.IsWellKnown(windows.WinBuiltinAdministratorsSid) && token.IsElevated()
	removed, err := isRemoved(f)
	return own && !removed && err == nil
}

// isRemoved reports whether an open file has been unlinked.
func isRemoved(f *os.File) (bool, error) {
	var s windows.ByHandleFileInformation
	err := windows.GetFileInformationByHandle(windows.Handle(f.Fd()), &s)
	return s.NumberOfLinks == 0, err
}

// identityOf identifies a file by its creation time, because the file ID is not available without
// opening the file.
func identityOf(info fs.FileInfo) (device, inode uint64) {
	if s, ok := info.Sys().(*syscall.Win32FileAttributeData); ok {
		return 0, uint64(s.CreationTime.Nanoseconds())
	}
	return 0, 0
}

// descriptorLimit returns a fixed limit on open files. Windows itself allows millions.
func descriptorLimit() int { return 1 << 16 }
