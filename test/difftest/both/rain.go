package both

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task/tasktest"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec/offheap"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// Now is the fixed current time for all queries.
var Now = time.Date(2026, 1, 31, 10, 0, 0, 0, time.UTC)

// counting is an allocator that tracks the number of outstanding bytes.
type counting struct {
	memory.Allocator
	out atomic.Int64
}

func (c *counting) Allocate(n int) []byte {
	c.out.Add(int64(n))
	return c.Allocator.Allocate(n)
}

func (c *counting) Reallocate(n int, b []byte) []byte {
	c.out.Add(int64(n - len(b)))
	return c.Allocator.Reallocate(n, b)
}

func (c *counting) Free(b []byte) {
	c.out.Add(-int64(len(b)))
	c.Allocator.Free(b)
}

// A Setup is a configuration in which rainsql runs a query.
type Setup struct {
	Parallelism int
	SplitBytes  int64
	Off         string   // optimizer rule to disable, or ""
	OnDisk      bool     // force operators to spill whenever they can
	On          *Cluster // nil to use the embedded engine
	Notation    Notation
	Formatted   bool // format the query before running it
}

func (s Setup) String() string {
	out := fmt.Sprintf("parallelism %d, splits of %d bytes", s.Parallelism, s.SplitBytes)
	if s.Off != "" {
		out += ", without " + s.Off
	}
	if s.OnDisk {
		out += ", on disk"
	}
	if s.On != nil {
		out += ", on a cluster"
	}
	if s.Notation != RQL {
		out += ", as " + s.Notation.String()
	}
	if s.Formatted {
		out += ", formatted"
	}
	return out
}

// Rain runs a script in rainsql. It reports leaked buffers as an error.
func Rain(setup Setup, src string) (a Answer) {
	mem := &counting{Allocator: offheap.New(memory.DefaultAllocator, 64<<10)}
	cfg := engine.Config{
		Alloc: mem, Parallelism: setup.Parallelism, SplitBytes: setup.SplitBytes,
		Now: func() time.Time { return Now }, MemoryLimit: 1 << 30,
	}
	if setup.OnDisk {
		cfg.Run = tasktest.OnDisk
	}
	if setup.On != nil {
		cfg, src = setup.On.config(cfg), setup.On.text(src)
	}
	if setup.Off != "" {
		cfg.DisableRules = map[string]bool{setup.Off: true}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	e := engine.New(cfg)
	h := &handler{}
	err := e.NewSession(nil).Run(ctx, "query.rql", src, h)
	if cerr := e.Close(); err == nil {
		err = cerr
	}
	a = Answer{Types: h.types, Rows: h.rows, Err: err}
	if n := mem.out.Load(); n != 0 {
		a.Err = fmt.Errorf("leak: %d bytes were not freed (query error: %w)", n, err)
	}
	return a
}

type handler struct {
	types []types.Type
	rows  [][]any
}

func (h *handler) Rows(schema types.Schema) (connect.Sink, error) {
	h.types, h.rows = nil, nil
	for _, f := range schema {
		h.types = append(h.types, f.Type)
	}
	return h, nil
}
func (*handler) Text(string) error   { return nil }
func (*handler) Notice(string)       {}
func (*handler) Done(engine.Summary) {}
func (*handler) Commit() error       { return nil }
func (*handler) Abort() error        { return nil }
func (*handler) Bytes() int64        { return 0 }

func (h *handler) Write(cols []arrow.Array, rows int) error {
	at := len(h.rows)
	for range rows {
		h.rows = append(h.rows, make([]any, len(cols)))
	}
	for j, c := range cols {
		if c.Len() != rows {
			return fmt.Errorf("column %d has %d rows in a batch of %d", j, c.Len(), rows)
		}
		for i := range rows {
			h.rows[at+i][j] = val.FromArrow(c, i)
		}
	}
	return nil
}
