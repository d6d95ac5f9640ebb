package exchange

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr/vec"
)

// A spoolFile is an on-disk message queue.
type spoolFile struct {
	*spill.File
	read int64 // offset of the next message
}

func newSpoolFile() (*spoolFile, error) {
	f, err := spill.New()
	return &spoolFile{File: f}, err
}

func (s *spoolFile) append(mem memory.Allocator, m Message) error {
	begins := int64(0)
	if m.Begins {
		begins = 1
	}
	return s.Append(mem, spill.BatchTag{int64(m.Split), begins}, m.Batch)
}

func (s *spoolFile) next(mem memory.Allocator) (m Message, err error) {
	var tag spill.BatchTag
	tag, m.Batch, s.read, err = s.Read(mem, s.read)
	m.Split, m.Begins = int(tag[0]), tag[1] != 0
	if m.Batch != nil {
		m.Batch.Split = m.Split
	}
	return m, err
}

func (s *spoolFile) empty() bool { return s.read == s.Size() }

// batchMemory returns the number of bytes that a batch retains.
func batchMemory(b *op.Batch) int64 {
	var n int64
	for _, c := range b.Cols {
		n += vec.Bytes(c)
	}
	return n
}
