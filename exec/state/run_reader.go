package state

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"

	"github.com/klauspost/compress/s2"
)

// A Reader reads the states in a set of runs. It opens a file only when a page is not in the cache.
// It is safe for concurrent use, but its cursors are not.
type Reader struct {
	runs []*run
}

// NewReader returns a reader for the runs with the given names. ctx must stay valid until the
// caller calls Close.
func (s *Store) NewReader(ctx context.Context, names []string) *Reader {
	r := &Reader{}
	for _, name := range names {
		r.runs = append(r.runs, &run{store: s, name: name, ctx: ctx})
	}
	return r
}

// Cursor returns a cursor over the state with the given ID.
func (r *Reader) Cursor(state int) (*Cursor, error) {
	c := &Cursor{}
	for _, run := range r.runs {
		sections, err := run.sections()
		if err != nil {
			return nil, err
		}
		for i := range sections {
			if sections[i].state == state {
				c.all = append(c.all, &sectionCursor{run: run, section: &sections[i]})
			}
		}
	}
	return c, nil
}

// OpenAll opens all files now, so that they stay readable if they are removed.
func (r *Reader) OpenAll() error {
	for _, run := range r.runs {
		if _, err := run.open(); err != nil {
			return err
		}
	}
	return nil
}

// Close closes the files that the reader has opened.
func (r *Reader) Close() (err error) {
	for _, run := range r.runs {
		if run.file != nil {
			err = errors.Join(err, run.file.Close())
			run.file = nil
		}
	}
	return err
}

// smallRunBytes is the size up to which a run is read and cached as a whole.
const smallRunBytes = 128 << 10

type run struct {
	store *Store
	name  string
	ctx   context.Context

	mu    sync.Mutex
	file  File
	small []byte // contents of a small run; used instead of the file field
}

// A section is a sorted sequence of entries of one state.
type section struct {
	state    int
	firstKey []byte
	chunks   []pageRef
	bytes    int64
	latest   []byte // greatest sort keys; empty unless the entries expire
}

type chunkIndex struct {
	filter keyFilter
	blocks []pageRef
}

// open makes the file readable and returns its size.
func (r *run) open() (int64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.small == nil && r.file == nil {
		r.small, _ = r.store.Cache.get(r.name, wholeFile).([]byte)
	}
	if r.small == nil && r.file == nil {
		f, err := r.store.Files.Open(r.ctx, r.name)
		if err != nil {
			return 0, err
		}
		if r.file = f; f.Size() <= smallRunBytes {
			data := make([]byte, f.Size())
			if err := readAt(f, data, 0); err != nil {
				return 0, err
			}
			r.small = data
			r.store.Cache.add(r.name, wholeFile, data, int64(len(data)))
		}
	}
	if r.small != nil {
		return int64(len(r.small)), nil
	}
	return r.file.Size(), nil
}

func readAt(f io.ReaderAt, data []byte, offset int64) error {
	if n, err := f.ReadAt(data, offset); n < len(data) {
		return err
	}
	return nil
}

func (r *run) read(offset int64, size int) ([]byte, error) {
	total, err := r.open()
	switch {
	case err != nil:
		return nil, err
	case offset < 0 || offset > total-int64(size):
		return nil, errDamaged
	case r.small != nil:
		return r.small[offset : offset+int64(size)], nil
	}
	data := make([]byte, size)
	return data, readAt(r.file, data, offset)
}

func (r *run) readPage(ref pageRef) ([]byte, error) {
	page, err := r.read(ref.offset, ref.size)
	if err != nil {
		return nil, err
	}
	end := len(page) - 4
	if end < 0 || checksum(page[:end]) != binary.LittleEndian.Uint32(page[end:]) {
		return nil, errDamaged
	}
	if data, ok := uncompressedData(page[:end]); ok {
		return data, nil
	}
	if n, err := s2.DecodedLen(page[:end]); err != nil || n > maxEntryBytes+2*blockBytes {
		return nil, errDamaged
	}
	data, err := s2.Decode(nil, page[:end])
	if err != nil {
		return nil, errDamaged
	}
	return data, nil
}

// cached returns the parsed page at an offset, calling load if it is not in the cache.
func cached[T any](r *run, offset int64, load func() (page T, bytes int64, err error)) (T, error) {
	if page, ok := r.store.Cache.get(r.name, offset).(T); ok {
		return page, nil
	}
	page, bytes, err := load()
	switch {
	case errors.Is(err, errDamaged):
		err = fmt.Errorf("%s: %w", r.name, err)
	case err == nil:
		r.store.Cache.add(r.name, offset, page, bytes)
	}
	return page, err
}

func (r *run) sections() ([]section, error) {
	return cached(r, directoryPage, func() (list []section, bytes int64, err error) {
		data, magic, err := r.readDirectory()
		if err != nil {
			return nil, 0, err
		}
		p := parser{data: data}
		for len(p.data) > 0 {
			s := section{state: p.size(), firstKey: p.bytes(), chunks: p.refs()}
			if magic != format1Magic {
				s.bytes, s.latest = p.number(math.MaxInt64), p.bytes()
			}
			list, bytes = append(list, s), bytes+int64(len(s.chunks)+1)*pageRefBytes
		}
		return list, bytes + int64(len(data)), p.end()
	})
}

func (r *run) readDirectory() (data []byte, magic string, err error) {
	total, err := r.open()
	if err != nil {
		return nil, "", err
	}
	end := total - int64(trailerSize)
	trailer, err := r.read(end, trailerSize)
	if err != nil {
		return nil, "", err
	}
	if magic = string(trailer[4:]); magic != runMagic && magic != format1Magic {
		return nil, "", errDamaged
	}
	size := int64(binary.LittleEndian.Uint32(trailer))
	data, err = r.readPage(pageRef{offset: end - size, size: int(size)})
	return data, magic, err
}

func (r *run) chunkIndex(ref pageRef) (*chunkIndex, error) {
	return cached(r, ref.offset, func() (*chunkIndex, int64, error) {
		data, err := r.readPage(ref)
		if err != nil {
			return nil, 0, err
		}
		p := parser{data: data}
		index := &chunkIndex{filter: p.bytes(), blocks: p.refs()}
		if len(index.filter) < filterLineBytes {
			p.fail()
		}
		return index, int64(len(data) + len(index.blocks)*pageRefBytes), p.end()
	})
}

func (r *run) block(ref pageRef) (*block, error) {
	return cached(r, ref.offset, func() (*block, int64, error) {
		data, err := r.readPage(ref)
		if err != nil {
			return nil, 0, err
		}
		b, err := parseBlock(data, ref.count)
		if err != nil {
			return nil, 0, err
		}
		return b, b.bytes(), nil
	})
}

const pageRefBytes = 56

// refs reads a non-empty list of pageRefs that was written by appendRefs.
func (p *parser) refs() (list []pageRef) {
	for n := p.size(); n > 0 && !p.failed; n-- {
		list = append(list, pageRef{
			offset: p.number(math.MaxInt64), size: p.size(), count: p.size(), lastKey: p.bytes(),
		})
	}
	if len(list) == 0 {
		p.fail()
	}
	return list
}
