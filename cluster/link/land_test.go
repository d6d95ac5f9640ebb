package link

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/exchangetest"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/expr/types"
)

// keeper is a fake single-stream connection that never releases the buffers sent on it. The stream
// fails with the error in the err field when its context is canceled.
type keeper struct {
	grpc.ClientConnInterface
	grpc.ClientStream
	ctx  context.Context // the stream's context
	err  error
	kept []mem.BufferSlice
}

func (k *keeper) NewStream(
	ctx context.Context, _ *grpc.StreamDesc, _ string, _ ...grpc.CallOption,
) (grpc.ClientStream, error) {
	k.ctx = ctx
	return k, nil
}

func (k *keeper) SendMsg(m any) error {
	b, err := frame.Codec{}.Marshal(m)
	k.kept = append(k.kept, b)
	return err
}

func (k *keeper) RecvMsg(any) error {
	<-k.ctx.Done()
	return k.err
}

// TestForgotten checks that buffers held by gRPC are freed if the peer ended the stream, even if
// the stream was later canceled locally. If the stream was ended locally, the buffers are kept
// until gRPC releases them, because gRPC may still write them to the socket.
func TestForgotten(t *testing.T) {
	for _, tc := range []struct {
		err   error
		freed bool
	}{
		{status.Error(codes.Aborted, "the part has ended"), true},
		{status.Error(codes.Unavailable, "the connection is gone"), true},
		{status.FromContextError(context.Canceled).Err(), false},
		{status.Error(codes.Internal, "it does not take the message"), false},
	} {
		t.Run(tc.err.Error(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
				defer alloc.AssertSize(t, 0)
				ctx, cancel := context.WithCancelCause(t.Context())
				k := &keeper{err: tc.err}
				o, err := OpenSender(ctx, k, node(1), Header{From: node(0)},
					Edge{Types: []types.Type{types.INT}, Allocator: alloc, Credit: 4}, nil)
				if err != nil {
					t.Fatal(err)
				}
				way := o.PairSender(0, 0)
				if _, err := way.Send(ctx, exchange.Message{
					Batch: exchangetest.NumberBatch(alloc, -1, make([]int64, 1000)...), Split: -1,
				}); err != nil {
					t.Fatal(err)
				}
				boom := errors.New("the attempt has ended")
				cancel(boom)
				if err := o.Close(); !errors.Is(err, boom) {
					t.Errorf("err = %v", err)
				}
				if freed := alloc.CurrentAlloc() == 0; freed != tc.freed {
					t.Errorf("%d bytes are left", alloc.CurrentAlloc())
				}
				for _, b := range k.kept {
					b.Free()
				}
			})
		})
	}
}
