package streamtest

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// A workspace is a file store in memory, with an engine for bounded queries.
type workspace struct {
	store  *sdfs.EmbeddedStore
	engine *engine.Engine
}

func openWorkspace() (*workspace, error) {
	store, err := sdfs.Open(context.Background(), sdfs.Config{FS: disks.New(), ReserveBytes: 8 << 10})
	if err != nil {
		return nil, err
	}
	return &workspace{store, engine.New(engine.Config{Files: store.Store, Parallelism: 1})}, nil
}

func (w *workspace) close() error { return errors.Join(w.engine.Close(), w.store.Close()) }

// put creates or replaces a file.
func (w *workspace) put(name string, data []byte) error {
	file, err := w.store.Create(context.Background(), name, sdfs.Replace)
	if err != nil {
		return err
	}
	if _, err := file.Write(data); err != nil {
		return errors.Join(err, file.Abort())
	}
	return file.Commit(context.Background())
}

// render returns the result of a query as an Arrow file.
func (w *workspace) render(query string) ([]byte, error) {
	if _, err := w.query(query+" INTO 'rendered.arrow' (mode = 'replace')", nil); err != nil {
		return nil, err
	}
	return w.get("rendered.arrow")
}

func (w *workspace) get(name string) ([]byte, error) {
	file, err := w.store.OpenFile(context.Background(), name)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.NewSectionReader(file, 0, file.Size()))
	return data, errors.Join(err, file.Close())
}

// A Result holds the rows of a query.
type Result struct {
	Schema    types.Schema
	Rows      [][]any
	Unordered bool // the output does not record the order of the rows
}

// A ValueFunc copies a value out of a column.
type ValueFunc func(column arrow.Array, row int) any

func valueText(column arrow.Array, row int) any {
	if column.IsNull(row) {
		return nil
	}
	return fmt.Sprintf("%q", column.ValueStr(row))
}

// query runs a bounded query. If the ValueFunc is nil, the values are formatted as strings.
func (w *workspace) query(text string, value ValueFunc) (Result, error) {
	c := &collector{value: value}
	if value == nil {
		c.value = valueText
	}
	err := w.engine.NewSession(nil).Run(context.Background(), "query", text, c)
	return c.result, err
}

// A collector is an engine.Handler and a connect.Sink that keeps the last result.
type collector struct {
	result Result
	value  ValueFunc
}

func (c *collector) Rows(schema types.Schema) (connect.Sink, error) {
	c.result = Result{Schema: schema}
	return c, nil
}

func (c *collector) Write(cols []arrow.Array, rows int) error {
	for i := range rows {
		row := make([]any, len(cols))
		for j, col := range cols {
			row[j] = c.value(col, i)
		}
		c.result.Rows = append(c.result.Rows, row)
	}
	return nil
}

func (*collector) Text(string) error   { return nil }
func (*collector) Notice(string)       {}
func (*collector) Done(engine.Summary) {}
func (*collector) Commit() error       { return nil }
func (*collector) Abort() error        { return nil }
func (*collector) Bytes() int64        { return 0 }
