package exchangetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// NumberBatch returns a single-column batch that belongs to the given split.
func NumberBatch(mem memory.Allocator, split int, values ...int64) *op.Batch {
	f := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), len(values))
	copy(f.Values, values)
	return &op.Batch{Cols: []arrow.Array{f.Finish()}, Rows: len(values), Split: split}
}

// Sender is the subset of exchange.Sender that the tests use.
type Sender interface {
	Send(ctx context.Context, b *op.Batch) (op.Flow, error)
	BeginSplit(ctx context.Context, split int) error
	EndSplit(ctx context.Context, split int) error
	Close()
}

// Receiver mirrors exchange.Receiver but does not use its Message type. That avoids an import
// cycle, because the tests of package exchange import this package.
type Receiver struct {
	Next func(ctx context.Context) (b *op.Batch, release func(), err error) // the returned batch may be nil
	Stop func()
}

// SendAndReceive makes each sender send a deterministic sequence of batches, and returns the rows
// of each receiver in arrival order. The argument named wants is the number of rows after which
// each receiver stops. SendAndReceive returns when all senders and receivers have finished.
func SendAndReceive(t *testing.T, mem memory.Allocator, senders []Sender, receivers []Receiver, wants int) [][]string {
	t.Helper()
	var tasks sync.WaitGroup
	for p, s := range senders {
		tasks.Go(func() {
			defer s.Close()
			if err := send(t.Context(), s, mem, p, len(senders)); err != nil {
				t.Error(err)
			}
		})
	}
	got := make([][]string, len(receivers))
	for c, r := range receivers {
		tasks.Go(func() {
			defer r.Stop()
			for len(got[c]) < wants {
				b, release, err := r.Next(t.Context())
				if errors.Is(err, io.EOF) {
					return
				}
				if err != nil {
					t.Error(err)
					return
				}
				if b != nil {
					for _, v := range vec.Values[int64](b.Cols[0]) {
						got[c] = append(got[c], fmt.Sprint(v))
					}
				}
				release()
			}
		})
	}
	tasks.Wait()
	return got
}

// send sends ascending numbers for each of the producer's splits. No two producers send the same
// number.
func send(ctx context.Context, s Sender, mem memory.Allocator, producer, producers int) error {
	rnd := rand.New(rand.NewPCG(1, uint64(producer)))
	at := int64(0)
	for split := producer; split < 60; split += producers {
		if err := s.BeginSplit(ctx, split); err != nil {
			return err
		}
		for range rnd.IntN(4) {
			values := make([]int64, 1+rnd.IntN(50))
			for i := range values {
				at += rnd.Int64N(3)
				values[i] = at*int64(producers) + int64(producer)
			}
			b := NumberBatch(mem, split, values...)
			flow, err := s.Send(ctx, b)
			b.Release()
			if err != nil || flow == op.Enough {
				return err
			}
		}
		if err := s.EndSplit(ctx, split); err != nil {
			return err
		}
	}
	return nil
}
