//go:build !unix

package program

import (
	"io"
	"os"
)

// readAvailable always returns io.EOF, because this platform cannot read a pipe without blocking.
func readAvailable(*os.File, []byte) (int, error) { return 0, io.EOF }
