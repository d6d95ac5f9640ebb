package engine

import (
	"context"
	"io"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/engine/tails"
)

// WithCuts simulates growing FOLLOW sources. Each epoch sees a file at the next size that the given
// callback returns, and the source ends after the last size.
func WithCuts(cfg Config, cuts func(path string) []int64) Config {
	cfg.tails = func(path string, o connect.Options, from tails.Positions) tails.Tail {
		t := &cutTail{path: path, options: o, sizes: cuts(path)}
		t.from = int64(from.Local[path].Follow.Next)
		return t
	}
	return cfg
}

// WithPreviews makes even the smallest epochs read their event times in advance.
func WithPreviews(cfg Config) Config {
	cfg.previewBytes = 1
	return cfg
}

type cutTail struct {
	path     string
	options  connect.Options
	sizes    []int64
	from, to int64
}

// upTo is a prefix of a file.
type upTo struct {
	scan.Input
	size int64
}

func (u upTo) Size() int64 { return u.size }

func (t *cutTail) open() (scan.Input, error) { return local.Open(t.path, t.path) }

func (t *cutTail) FindNewRanges(ctx context.Context) ([]tails.FileRange, error) {
	if len(t.sizes) == 0 {
		return nil, io.EOF
	}
	in, err := t.open()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	size := t.sizes[0]
	t.sizes = t.sizes[1:]
	if size <= t.from {
		return nil, nil
	}
	t.to = size
	if len(t.sizes) > 0 {
		if t.to, err = formats.WholeRowsEnd(ctx, upTo{in, size}, t.from, 0, t.path, t.options); err != nil {
			return nil, err
		}
	}
	if t.to == t.from {
		return nil, nil
	}
	return []tails.FileRange{{Name: t.path, From: t.from, To: t.to, Open: t.open}}, nil
}

func (t *cutTail) MarkRead()                           { t.from = t.to }
func (t *cutTail) SkipPresent(context.Context) error   { return nil }
func (t *cutTail) WaitForChange(context.Context) error { return nil }
func (t *cutTail) SavePosition(path string, to tails.Positions) {
	to.Local[path] = tails.Position{Follow: follow.State{Next: uint64(t.from)}}
}

func (t *cutTail) Lag() (int64, int) { return 0, 1 }
func (t *cutTail) Close() error      { return nil }
