package offheap

import (
	"os"

	"golang.org/x/sys/unix"
)

// largePages is the minimum mapping size for which huge pages are requested. The kernel then
// commits 2 MB at a time, even if only a small part is used.
const largePages = 2 << 20

var page = os.Getpagesize()

func pages(size int) int { return (size + page - 1) &^ (page - 1) }

// mapMemory returns a new anonymous mapping, or nil if mmap fails.
func mapMemory(size int) []byte {
	flags := unix.MAP_ANON | unix.MAP_PRIVATE
	if size < largePages { // committing all pages in one call is much cheaper than a fault for each
		flags |= unix.MAP_POPULATE
	}
	b, err := unix.Mmap(-1, 0, pages(size), unix.PROT_READ|unix.PROT_WRITE, flags)
	if err != nil {
		return nil
	}
	return adviseHugePages(b)
}

// remapMemory resizes a mapping. It returns nil if b is not a mapping or the system is out of
// memory.
func remapMemory(b []byte, size int) []byte {
	b, err := unix.Mremap(b[:cap(b)], pages(size), unix.MREMAP_MAYMOVE)
	if err != nil {
		return nil
	}
	return adviseHugePages(b)
}

func adviseHugePages(b []byte) []byte {
	if len(b) >= largePages {
		_ = unix.Madvise(b, unix.MADV_HUGEPAGE) // on failure, the mapping uses normal pages
	}
	return b
}

// unmapMemory unmaps b. It returns false if b is not a mapping.
func unmapMemory(b []byte) bool { return unix.Munmap(b[:cap(b)]) == nil }
