//go:build unix

package connlimit

import "syscall"

// maxOpenFiles returns RLIMIT_NOFILE, which the Go runtime has already raised to its hard limit.
func maxOpenFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 1024
	}
	return int(min(limit.Cur, 1<<20))
}
