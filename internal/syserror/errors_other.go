//go:build !windows

package syserror

import (
	"errors"
	"syscall"
)

// IsBrokenPipe reports whether err is from writing to a pipe whose reader has closed it.
func IsBrokenPipe(err error) bool { return errors.Is(err, syscall.EPIPE) }

// IsRefused reports whether err is a "connection refused" error.
func IsRefused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }
