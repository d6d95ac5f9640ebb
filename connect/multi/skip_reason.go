package multi

import (
	"errors"
	"io/fs"

	"github.com/rainsql/rainsql/connect"
)

// skipReason returns the notice for a file that failed to open and can be skipped, or "" if it
// cannot be skipped. Empty files are always skipped, and files with invalid content are skipped if
// on_error = 'skip'.
func skipReason(err error, policy connect.OnError) string {
	if errors.Is(err, connect.ErrEmpty) {
		return "is empty"
	}
	e, ok := errors.AsType[*connect.Error](err)
	if !ok || policy != connect.SkipRows || errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return "was skipped because of on_error = 'skip': " + e.Msg
}
