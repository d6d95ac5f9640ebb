package scan

import "os"

// maxReadBytes is the maximum size of one read system call. The Go runtime hands off a thread's
// processor (P) if a system call lasts more than about 20 µs, which makes goroutines migrate
// between threads. Megabyte-sized reads slow queries down by about 20%.
const maxReadBytes = 128 << 10

// ReadAt is like f.ReadAt, but splits a large read into several system calls.
func ReadAt(f *os.File, p []byte, off int64) (n int, err error) {
	for n < len(p) && err == nil {
		var got int
		got, err = f.ReadAt(p[n:min(len(p), n+maxReadBytes)], off+int64(n))
		n += got
	}
	return n, err
}
