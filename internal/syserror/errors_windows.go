package syserror

import (
	"errors"
	"syscall"

	"golang.org/x/sys/windows"
)

// IsBrokenPipe reports whether err is from writing to a pipe whose reader has closed it.
func IsBrokenPipe(err error) bool {
	return errors.Is(err, windows.ERROR_BROKEN_PIPE) || errors.Is(err, windows.ERROR_NO_DATA) ||
		errors.Is(err, syscall.EPIPE)
}

// IsRefused reports whether err is a "connection refused" error.
func IsRefused(err error) bool {
	return errors.Is(err, windows.WSAECONNREFUSED) || errors.Is(err, syscall.ECONNREFUSED)
}
