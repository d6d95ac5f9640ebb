package offheap

import (
	"cmp"
	"os"
	"slices"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// hugePage is the size of a transparent huge page. The kernel commits it as a whole, which
	// takes a third of the time that its small pages would.
	hugePage = 2 << 20
	// regionBytes is the amount of address space that is reserved at a time for smaller blocks.
	regionBytes = 64 << 20
	// unpooledBytes is the amount of memory that a process maps before it starts using regions, so
	// that a small query does not pay for a huge page.
	unpooledBytes = 16 << 20
)

var page = os.Getpagesize()

func pages(size int) int { return (size + page - 1) &^ (page - 1) }

// mappings tracks the mapped blocks of the process. Blocks smaller than a huge page are consecutive
// parts of a region, so that they share huge pages. Each block is still unmapped on its own. The
// kernel frees the unmapped part of a huge page only under memory pressure.
var mappings struct {
	sync.Mutex
	blocks map[*byte]struct{}
	region []byte // the unused rest of the current region
	total  int    // bytes mapped so far, up to unpooledBytes
}

func mapAnonymous(size, flags int) []byte {
	p, err := unix.MmapPtr(-1, 0, nil, uintptr(size), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_ANON|unix.MAP_PRIVATE|flags)
	if err != nil {
		return nil
	}
	return adviseHugePages(unsafe.Slice((*byte)(p), size))
}

// mapMemory returns a block of zeroed memory, or nil if mmap fails.
func mapMemory(size int) (b []byte) {
	if size = pages(size); size >= hugePage {
		return register(mapAnonymous(size, 0))
	}
	// committing all pages at once is much cheaper than one page fault per page
	if b = takeFromRegion(size); b == nil {
		return register(mapAnonymous(size, unix.MAP_POPULATE))
	}
	_ = unix.Madvise(b, unix.MADV_POPULATE_WRITE) // kernels before 5.14 commit the pages on first use
	return register(b)
}

// takeFromRegion returns the next part of the current region, or nil if there is none.
func takeFromRegion(size int) []byte {
	mappings.Lock()
	defer mappings.Unlock()
	if mappings.total < unpooledBytes {
		mappings.total += size
		return nil
	}
	if len(mappings.region) < size {
		unmap(mappings.region)
		if mappings.region = mapAnonymous(regionBytes, 0); mappings.region == nil {
			return nil
		}
	}
	b := mappings.region[:size:size]
	mappings.region = mappings.region[size:]
	return b
}

func register(b []byte) []byte {
	if b == nil {
		return nil
	}
	mappings.Lock()
	defer mappings.Unlock()
	if mappings.blocks == nil {
		mappings.blocks = map[*byte]struct{}{}
	}
	mappings.blocks[&b[0]] = struct{}{}
	return b
}

// unregister reports whether b is a mapped block, and stops tracking it.
func unregister(b []byte) bool {
	mappings.Lock()
	defer mappings.Unlock()
	_, ok := mappings.blocks[unsafe.SliceData(b)]
	delete(mappings.blocks, unsafe.SliceData(b))
	return ok
}

// remapMemory resizes a block. It returns nil if b is not a mapped block or the system is out of
// memory.
func remapMemory(b []byte, size int) []byte {
	if !unregister(b) {
		return nil
	}
	size = pages(size)
	p, err := unix.MremapPtr(unsafe.Pointer(unsafe.SliceData(b)), uintptr(cap(b)), nil, uintptr(size),
		unix.MREMAP_MAYMOVE)
	if err != nil {
		register(b[:cap(b)])
		return nil
	}
	return register(adviseHugePages(unsafe.Slice((*byte)(p), size)))
}

func adviseHugePages(b []byte) []byte {
	if len(b) >= hugePage {
		_ = unix.Madvise(b, unix.MADV_HUGEPAGE) // on failure, the mapping uses normal pages
	}
	return b
}

// unmapMemory unmaps b. It returns false if b is not a mapped block.
func unmapMemory(b []byte) bool {
	if !unregister(b) {
		return false
	}
	unmap(b[:cap(b)])
	return true
}

func unmap(b []byte) {
	if len(b) > 0 && unix.MunmapPtr(unsafe.Pointer(&b[0]), uintptr(len(b))) != nil {
		// Splitting a mapping fails if the process has too many. The memory can still be returned.
		_ = unix.Madvise(b, unix.MADV_DONTNEED)
	}
}

// unmapTogether unmaps blocks with one call for each sequence of adjacent ones.
func unmapTogether(blocks [][]byte) {
	address := func(b []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(b))) }
	slices.SortFunc(blocks, func(a, b []byte) int { return cmp.Compare(address(a), address(b)) })
	var run []byte
	for _, b := range blocks {
		if address(run)+uintptr(len(run)) == address(b) {
			run = unsafe.Slice(&run[0], len(run)+len(b))
			continue
		}
		unmap(run)
		run = b
	}
	unmap(run)
}
