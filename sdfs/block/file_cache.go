package block

import (
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// maxOpenFiles is the maximum number of disk files kept open for reading.
const maxOpenFiles = 128

// A cachedFile is a disk file open for reading. For a large block, it includes the footer.
type cachedFile struct {
	f      vfs.File
	footer footer
	refs   int
	closed bool // the file was evicted from the cache, so its last user must close f
}

// fileCache keeps disk files open between reads.
type fileCache struct {
	disk  vfs.FS
	mu    sync.Mutex
	lru   *simplelru.LRU[string, *cachedFile]
	drops int // number of calls to forget()
}

func newFileCache(disk vfs.FS) *fileCache {
	h := &fileCache{disk: disk}
	h.lru, _ = simplelru.NewLRU(maxOpenFiles, func(_ string, old *cachedFile) { // fails only if the size is less than 1
		old.closed = true
		if old.refs == 0 {
			_ = old.f.Close() // read-only, so the error does not matter
		}
	})
	return h
}

// acquire returns an open file, from the cache if possible. largeBlock is nil for a segment. The
// caller must release the file with release().
func (h *fileCache) acquire(name string, largeBlock *namespace.Block) (*cachedFile, error) {
	h.mu.Lock()
	if found, ok := h.lru.Get(name); ok {
		found.refs++
		h.mu.Unlock()
		return found, nil
	}
	drops := h.drops
	h.mu.Unlock()
	f, err := h.disk.Open(name)
	if err != nil {
		return nil, err
	}
	opened := &cachedFile{f: f, refs: 1}
	if largeBlock != nil {
		if opened.footer, err = readFooter(f, h.disk.Path(name), *largeBlock); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if found, ok := h.lru.Get(name); ok { // another goroutine opened the file first
		_ = f.Close()
		found.refs++
		return found, nil
	}
	if h.drops != drops {
		// Do not cache the file: it may have been removed, and another file may now have its name.
		opened.closed = true
		return opened, nil
	}
	h.lru.Add(name, opened)
	return opened, nil
}

func (h *fileCache) release(u *cachedFile) {
	h.mu.Lock()
	defer h.mu.Unlock()
	u.refs--
	if u.refs == 0 && u.closed {
		_ = u.f.Close() // read-only, so the error does not matter
	}
}

// forget evicts a file that is about to be removed.
func (h *fileCache) forget(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lru.Remove(name)
	h.drops++
}

func (h *fileCache) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lru.Purge()
}

// readFooter reads the footer of a large block and checks it against the namespace's record.
func readFooter(f vfs.File, path string, want namespace.Block) (footer, error) {
	foot, err := loadFooter(f, path, want.ID, want.Length)
	if err == nil && foot.blk != want {
		err = wrongBlockError(want, path)
	}
	if err != nil {
		return footer{}, err
	}
	return foot, nil
}

func wrongBlockError(want namespace.Block, path string) error {
	return &CorruptError{
		Block: want.ID, Chunk: -1, Path: path, Offset: int64(want.Length),
		Reason: "the disk file contains a different block",
	}
}

// loadFooter reads and validates the footer of a large block with the given ID and length.
func loadFooter(f vfs.File, path string, id namespace.BlockID, length uint32) (footer, error) {
	bad := func(off int64, reason string) (footer, error) {
		return footer{}, &CorruptError{Block: id, Chunk: -1, Path: path, Offset: off, Reason: reason}
	}
	size, err := f.Size()
	if err != nil {
		return footer{}, err
	}
	if expect := int64(length) + footerSize(length); size != expect {
		return bad(min(size, expect), fmt.Sprintf("the disk file has %d bytes, expected %d", size, expect))
	}
	buf := make([]byte, footerSize(length))
	if err := readFull(f, buf, int64(length)); err != nil {
		return footer{}, toCorruptError(err, id, path, int64(length))
	}
	foot, ok := parseFooter(buf, length)
	if !ok {
		return bad(int64(length), "checksum mismatch in the block's footer")
	}
	if foot.blk.ID != id {
		return footer{}, wrongBlockError(namespace.Block{ID: id, Length: length}, path)
	}
	return foot, nil
}
