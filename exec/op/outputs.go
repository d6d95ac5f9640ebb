package op

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
)

// FlowTracker is an Output that records whether the wrapped Output has returned Enough.
type FlowTracker struct {
	Output
	Enough bool
}

// Push implements Output.
func (a *FlowTracker) Push(ctx context.Context, b *Batch) (Flow, error) {
	flow, err := a.Output.Push(ctx, b)
	a.Enough = a.Enough || flow == Enough
	return flow, err
}

// OutputFunc is an Output that passes each batch to a function and always asks for more.
type OutputFunc func(*Batch) error

// Push implements Output.
func (p OutputFunc) Push(_ context.Context, b *Batch) (Flow, error) { return More, p(b) }

// DropColumn returns an Output that removes the column at the given position from each batch and
// forwards the rest.
func DropColumn(out Output, at int) Output { return &columnDropper{out, at} }

type columnDropper struct {
	Output
	at int
}

// Push implements Output.
func (w *columnDropper) Push(ctx context.Context, b *Batch) (Flow, error) {
	less := *b
	less.Cols = append(append([]arrow.Array(nil), b.Cols[:w.at]...), b.Cols[w.at+1:]...)
	return w.Output.Push(ctx, &less)
}
