//go:build !linux

package local

import "errors"

// renameNoReplace is not supported on this platform.
func renameNoReplace(string, string) error { return errors.ErrUnsupported }
