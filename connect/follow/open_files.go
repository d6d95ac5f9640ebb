package follow

import (
	"container/list"
	"os"
)

// openFiles keeps files open so that they remain readable after a rename or removal. If too many
// files are open, it closes the file that has gone longest without growing.
type openFiles struct {
	limit  int
	recent list.List // *openFileHandle values, most recently grown first
	of     map[*content]*list.Element
}

type openFileHandle struct {
	c       *content
	f       *os.File
	uses    int // number of reads in progress, which keep the file open
	dropped bool
	pinned  bool // the file cannot be reopened, so it is never evicted
}

func (h *openFiles) get(c *content) *openFileHandle {
	if e := h.of[c]; e != nil {
		return e.Value.(*openFileHandle)
	}
	return nil
}

// markUsed records that the file of content c grew.
func (h *openFiles) markUsed(c *content) {
	if e := h.of[c]; e != nil {
		h.recent.MoveToFront(e)
	}
}

// put takes ownership of an open file.
func (h *openFiles) put(c *content, f *os.File) *openFileHandle {
	if h.of == nil {
		h.of = map[*content]*list.Element{}
	}
	x := &openFileHandle{c: c, f: f}
	h.of[c] = h.recent.PushFront(x)
	return x
}

// closeOverBudget closes files until the number of open files is within the limit.
func (h *openFiles) closeOverBudget() {
	for e := h.recent.Back(); e != nil && h.recent.Len() > h.limit; {
		x := e.Value.(*openFileHandle)
		e = e.Prev()
		if x.uses == 0 && !x.pinned {
			h.drop(x.c)
		}
	}
}

// drop closes the file for content c once no reads are in progress.
func (h *openFiles) drop(c *content) {
	if e := h.of[c]; e != nil {
		delete(h.of, c)
		x := h.recent.Remove(e).(*openFileHandle)
		x.dropped = true
		x.free()
	}
}

func (x *openFileHandle) free() {
	if x.dropped && x.uses == 0 {
		_ = x.f.Close() // the file was only read, so the error does not matter
	}
}

func (h *openFiles) closeAll() {
	for c := range h.of {
		h.drop(c)
	}
}
