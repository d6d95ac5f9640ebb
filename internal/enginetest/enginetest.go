// Package enginetest runs scripts in tests.
package enginetest

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec/offheap"
	"github.com/rainsql/rainsql/terminal/render"
)

// Now is the fixed current time for scripts whose configuration has no clock.
var Now = time.Date(2026, 1, 31, 10, 0, 0, 0, time.UTC)

// Run runs the script src and returns its standard output, with rows formatted as CSV. file is the
// script's name in error messages. Run fails the test if any buffer is leaked.
func Run(t testing.TB, cfg engine.Config, params map[string]string, file, src string) (string, error) {
	t.Helper()
	// Use off-heap memory so that a use after free crashes the test.
	mem := memory.NewCheckedAllocator(offheap.New(memory.DefaultAllocator, 64<<10))
	cfg.Alloc = mem
	if cfg.Now == nil {
		cfg.Now = func() time.Time { return Now }
	}
	h := &collector{}
	e := engine.New(cfg)
	err := e.NewSession(params).Run(context.Background(), file, src, h)
	if err := e.Close(); err != nil {
		t.Error(err)
	}
	mem.AssertSize(t, 0)
	return h.out.String(), err
}

type collector struct{ out bytes.Buffer }

func (c *collector) Rows(schema types.Schema) (connect.Sink, error) {
	return render.New(&c.out, "csv", schema, render.Options{})
}

func (c *collector) Text(text string) error {
	_, err := c.out.WriteString(text)
	return err
}

func (*collector) Notice(string)       {}
func (*collector) Done(engine.Summary) {}
