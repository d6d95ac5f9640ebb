package link

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/exchangetest"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// raw is a codec that lets a test peer send arbitrary bytes.
type raw struct{}

func (raw) Name() string { return frame.CodecName }

func (raw) Marshal(v any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(v.([]byte))}, nil
}

func (raw) Unmarshal(data mem.BufferSlice, v any) error {
	*v.(*[]byte) = data.Materialize()
	return nil
}

// encodeFrame returns the encoded frame for m.
func encodeFrame(t testing.TB, m frame.Message, ts ...types.Type) []byte {
	t.Helper()
	e, err := frame.NewEncoder(memory.DefaultAllocator, ts)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Release()
	f, err := e.Encode(m)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	return bytes.Join(f.Pieces(), nil)
}

func ints(values ...int64) *op.Batch {
	return exchangetest.NumberBatch(memory.DefaultAllocator, -1, values...)
}

// TestHostileProducers checks that Serve reports each protocol violation and names the offending
// peer.
func TestHostileProducers(t *testing.T) {
	// Node 0 has producers 0 and 2, and this node has consumers 1 and 3.
	m := func(kind frame.Kind, producer, consumer int) []byte {
		b := frame.Message{Kind: kind, Producer: producer, Consumer: consumer, Split: 1}
		if kind == frame.Batch {
			b.Batch = ints(1, 2, 3)
		}
		return encodeFrame(t, b, types.INT)
	}
	random := make([]byte, 5000)
	for i := range random {
		random[i] = byte(rand.Uint32())
	}
	flood := [][]byte{}
	for range 100 {
		flood = append(flood, m(frame.EndSplit, 0, 1))
	}
	announced := encodeFrame(t, frame.Message{Kind: frame.EndSplit, Split: 100 << 20})
	announced[3] = byte(frame.Enough) + 1
	texts := encodeFrame(t, frame.Message{
		Kind: frame.Batch, Batch: &op.Batch{Rows: 3, Cols: []arrow.Array{ints(1, 2, 3).Cols[0], ints(1, 2, 3).Cols[0]}},
	}, types.INT, types.INT)
	for name, tc := range map[string]struct {
		list [][]byte
		code codes.Code
		want string
	}{
		"random bytes": {[][]byte{random}, codes.DataLoss, "frame: invalid magic number or version"},
		"few bytes":    {[][]byte{random[:20]}, codes.DataLoss, "frame: invalid message size 20"},
		"nothing":      {[][]byte{{}}, codes.DataLoss, "frame: invalid message size 0"},
		"a longer message": {[][]byte{make([]byte, frame.MaxMessage+1)}, codes.DataLoss,
			"frame: invalid message size 1572865"},
		"a long message": {[][]byte{make([]byte, 3<<20)}, codes.ResourceExhausted, "larger than max"},
		"other columns":  {[][]byte{texts}, codes.DataLoss, "frame: batch has 2 columns, expected 1"},
		"too many messages": {flood, codes.InvalidArgument,
			"task 0 to task 1: producer exceeded its flow control credit"},
		"a pair of others": {[][]byte{m(frame.Batch, 1, 1)}, codes.InvalidArgument,
			"received a batch from task 1 to task 1, which is not part of edge 7 on this node"},
		"a consumer elsewhere": {[][]byte{m(frame.EndSplit, 0, 2)}, codes.InvalidArgument,
			"received an end-of-split marker from task 0 to task 2, which is not part of edge 7 on this node"},
		"no such task": {[][]byte{m(frame.Close, 1<<30, 1<<30)}, codes.InvalidArgument,
			"received an end-of-stream marker from task 1073741824 to task 1073741824"},
		"ends twice": {[][]byte{m(frame.Close, 0, 1), m(frame.Close, 0, 1)}, codes.InvalidArgument,
			"received an end-of-stream marker from task 0 to task 1 after the producer finished"},
		"goes on": {[][]byte{m(frame.Close, 0, 1), m(frame.Batch, 0, 1)}, codes.InvalidArgument,
			"received a batch from task 0 to task 1 after the producer finished"},
		"ends at once": {nil, codes.InvalidArgument, "the stream ended with 4 of 4 producers unfinished"},
		"ends early": {[][]byte{m(frame.Close, 0, 1), m(frame.Batch, 2, 1), m(frame.Close, 0, 3)},
			codes.InvalidArgument, "the stream ended with 2 of 4 producers unfinished"},
		"credit": {[][]byte{m(frame.Credit, 0, 1)}, codes.InvalidArgument,
			"unexpected message from the sender: credit"},
		"half a frame": {[][]byte{announced, make([]byte, frame.MaxMessage)}, codes.DataLoss,
			"the stream ended in the middle of a frame"},
		"a short piece": {[][]byte{announced, make([]byte, 1000)}, codes.DataLoss,
			"frame: continuation message has 1000 bytes, expected 1572864"},
		"a frame in a frame": {[][]byte{announced, announced}, codes.DataLoss,
			"frame: continuation message has 32 bytes, expected 1572864"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, dag.Edge{Kind: dag.Rebalance}, 4, 4, 2, types.INT)
			st := hostile(t, w, Header{Job: 1, Attempt: 2, Edge: theEdge, From: node(0)})
			for _, b := range tc.list {
				if err := st.SendMsg(b); err != nil {
					break
				}
			}
			_ = st.CloseSend()
			err := drained(st)
			if status.Code(err) != tc.code || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("the peer gets %v", err)
			}
			_, served := w.processes[1].errors(0, 1)
			if e := (*Error)(nil); !errors.As(served[0], &e) || e.Peer != node(0) ||
				!strings.Contains(e.Error(), tc.want) {
				t.Errorf("err = %v", served[0])
			}
		})
	}
}

// hostile opens a raw stream to process 1, for acting as a misbehaving peer.
func hostile(t *testing.T, w *world, h Header) grpc.ClientStream {
	t.Helper()
	return opened(t, w, h.metadata()...)
}

func opened(t *testing.T, w *world, pairs ...string) grpc.ClientStream {
	t.Helper()
	conn := connect(t, w.processes[1].listener, &w.processes[0].wires)
	w.processes[0].conns[100+len(w.processes[0].conns)] = conn
	ctx := metadata.AppendToOutgoingContext(t.Context(), pairs...)
	st, err := conn.NewStream(ctx, &carry, Carry, grpc.CallContentSubtype(frame.CodecName), grpc.ForceCodecV2(raw{}))
	if err != nil {
		t.Fatal(err)
	}
	return st
}

// drained reads a stream to the end and returns the error that ended it.
func drained(st grpc.ClientStream) error {
	for {
		var b []byte
		if err := st.RecvMsg(&b); err != nil {
			return err
		}
	}
}

// TestTwice checks that a second link for the same producer-consumer pairs is rejected without
// affecting the first link.
func TestTwice(t *testing.T) {
	w := newWorld(t, dag.Edge{Kind: dag.Rebalance}, 2, 2, 2, types.INT)
	h := Header{Job: 1, Attempt: 2, Edge: theEdge, From: node(0)}
	first := hostile(t, w, h)
	if err := first.SendMsg(encodeFrame(t,
		frame.Message{Kind: frame.EndSplit, Producer: 0, Consumer: 1, Split: 9})); err != nil {
		t.Fatal(err)
	}
	q := w.processes[1]
	if m, err := q.edge.Receiver(1).Next(t.Context()); err != nil || m.Split != 9 {
		t.Fatalf("%+v, %v", m, err)
	}
	if err := drained(hostile(t, w, h)); status.Code(err) != codes.InvalidArgument ||
		!strings.Contains(err.Error(), "edge 7 has no channel from task 0 to task 1, or another link already serves it") {
		t.Errorf("err = %v", err)
	}
	if err := first.SendMsg(encodeFrame(t, frame.Message{Kind: frame.Close, Producer: 0, Consumer: 1})); err != nil {
		t.Error(err)
	}
	_ = first.CloseSend()
	if err := drained(first); !errors.Is(err, io.EOF) {
		t.Errorf("the first ends with %v", err)
	}
}

func TestMetadata(t *testing.T) {
	w := newWorld(t, dag.Edge{Kind: dag.Gather}, 2, 2, 2, types.INT)
	good := Header{Job: 1, Attempt: 1<<64 - 1, Edge: theEdge, From: node(0)}
	if h, err := parseHeader(metadata.Pairs(good.metadata()...)); err != nil || h != good {
		t.Errorf("%+v, %v", h, err)
	}
	with := func(key string, values ...string) []string {
		md := metadata.Pairs(good.metadata()...)
		md.Delete(key)
		md.Append(key, values...)
		var pairs []string
		for k, list := range md {
			for _, v := range list {
				pairs = append(pairs, k, v)
			}
		}
		return pairs
	}
	for want, pairs := range map[string][]string{
		"expected exactly one rainsql-job":                          with(keyJob),
		"expected exactly one rainsql-attempt":                      with(keyAttempt, "1", "2"),
		`invalid value for rainsql-job: "-1"`:                       with(keyJob, "-1"),
		`invalid value for rainsql-job: "01"`:                       with(keyJob, "01"),
		`invalid value for rainsql-attempt: "18446744073709551616"`: with(keyAttempt, "18446744073709551616"),
		`invalid value for rainsql-edge: "2147483648"`:              with(keyEdge, "2147483648"),
		`invalid value for rainsql-edge: ""`:                        with(keyEdge, ""),
		"expected exactly one rainsql-from":                         with(keyFrom),
		`invalid ID "node": expected 32 hexadecimal digits`:         with(keyFrom, "node"),
		"the node ID is zero":                                       with(keyFrom, strings.Repeat("0", 32)),
		"expected 32 hexadecimal digits":                            with(keyFrom, strings.Repeat("0", 5000)),
	} {
		if err := drained(opened(t, w, pairs...)); status.Code(err) != codes.InvalidArgument ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("err = %v, want %s", err, want)
		}
	}
	if _, served := w.processes[1].errors(0, 0); len(served) > 0 {
		t.Errorf("served %v", served)
	}
}

// TestAuthorised checks that an interceptor can reject a link by its method name before anything is
// read.
func TestAuthorised(t *testing.T) {
	l := newListener()
	s := grpc.NewServer(append(serverOptions(),
		grpc.StreamInterceptor(func(_ any, _ grpc.ServerStream, info *grpc.StreamServerInfo,
			_ grpc.StreamHandler) error {
			return status.Errorf(codes.PermissionDenied, "not %s (%t, %t)",
				info.FullMethod, info.IsClientStream, info.IsServerStream)
		}))...)
	Register(s, func(Header, grpc.ServerStream) error { return errors.New("it is handled") })
	go func() { _ = s.Serve(l) }()
	defer s.Stop()
	conn := connect(t, l, &wires{})
	defer conn.Close()
	told := make(chan error, 1)
	o, err := OpenSender(t.Context(), conn, node(1), Header{From: node(0)},
		Edge{Allocator: memory.DefaultAllocator, Credit: 4}, func(err error) { told <- err })
	if err != nil {
		t.Fatal(err)
	}
	if err := <-told; err.Error() != "link with node 00000000: not /rainsql.cluster.v1.Links/Carry (true, true)" ||
		status.Code(err) != codes.PermissionDenied {
		t.Errorf("err = %v", err)
	}
	if err := o.Close(); status.Code(err) != codes.PermissionDenied {
		t.Errorf("err = %v", err)
	}
}

// TestHostileConsumers checks that the sender reports each protocol violation and names the
// offending peer.
func TestHostileConsumers(t *testing.T) {
	back := func(kind frame.Kind, producer, consumer, n int) []byte {
		m := frame.Message{Kind: kind, Producer: producer, Consumer: consumer, Split: n}
		if kind == frame.Batch {
			m.Batch = &op.Batch{Rows: 1000}
		}
		return encodeFrame(t, m)
	}
	random := make([]byte, 500)
	for i := range random {
		random[i] = byte(rand.Uint32())
	}
	for name, tc := range map[string]struct {
		list [][]byte
		code codes.Code
		want string
	}{
		"random bytes": {[][]byte{random}, codes.DataLoss, "frame: invalid magic number or version"},
		"few bytes":    {[][]byte{random[:3]}, codes.Internal, "frame: invalid frame size 3"},
		"many bytes":   {[][]byte{make([]byte, 2000)}, codes.ResourceExhausted, "larger than max"},
		"credit unused": {[][]byte{back(frame.Credit, 1, 0, 1)}, codes.InvalidArgument,
			"received more credit for task 1 to task 0 than was used"},
		"much credit": {[][]byte{back(frame.Credit, 0, 0, frame.MaxCredit)}, codes.InvalidArgument,
			"received more credit for task 0 to task 0 than was used"},
		"too much credit": {[][]byte{
			back(frame.Credit, 0, 0, 1), back(frame.Credit, 0, 0, 1), back(frame.Credit, 0, 0, 1),
			back(frame.Credit, 0, 0, 1), back(frame.Credit, 0, 0, 1),
		}, codes.InvalidArgument, "received more credit for task 0 to task 0 than was used"},
		"unknown pair": {[][]byte{back(frame.Credit, 0, 1, 1)}, codes.InvalidArgument,
			"received credit for task 0 to task 1, which is not part of this link"},
		"enough of none": {[][]byte{back(frame.Enough, 5, 5, -1)}, codes.InvalidArgument,
			"received enough for task 5 to task 5, which is not part of this link"},
		"a batch": {[][]byte{back(frame.Batch, 0, 0, -1)}, codes.InvalidArgument,
			"unexpected message from the receiver: a batch"},
		"an end": {[][]byte{back(frame.Close, 0, 0, -1)}, codes.InvalidArgument,
			"unexpected message from the receiver: an end-of-stream marker"},
		"an end at once": {nil, codes.InvalidArgument, "the receiver closed the link before everything was sent"},
		"enough twice": {[][]byte{back(frame.Enough, 0, 0, -1), back(frame.Enough, 0, 0, -1)}, codes.InvalidArgument,
			"the receiver closed the link before everything was sent"},
	} {
		t.Run(name, func(t *testing.T) {
			// The test world is needed only for its allocator.
			w := newWorld(t, dag.Edge{Kind: dag.Gather}, 1, 1, 1, types.INT)
			sentAll := make(chan struct{})
			l := newListener()
			s := grpc.NewServer(append(serverOptions(), grpc.ForceServerCodecV2(raw{}),
				grpc.UnknownServiceHandler(func(_ any, st grpc.ServerStream) error {
					<-sentAll
					for _, b := range tc.list {
						if err := st.SendMsg(b); err != nil {
							return err
						}
					}
					return nil
				}))...)
			go func() { _ = s.Serve(l) }()
			defer s.Stop()
			conn := connect(t, l, &wires{})
			defer conn.Close()
			told := make(chan error, 2)
			o, err := OpenSender(t.Context(), conn, node(4), Header{From: node(0)},
				Edge{Types: []types.Type{types.INT}, Allocator: w.mem, Credit: 4}, func(err error) { told <- err })
			if err != nil {
				t.Fatal(err)
			}
			way, other := o.PairSender(0, 0), o.PairSender(1, 0)
			for range 4 {
				if _, err := way.Send(t.Context(),
					exchange.Message{Batch: exchangetest.NumberBatch(w.mem, -1, 1), Split: -1}); err != nil {
					t.Fatal(err)
				}
			}
			close(sentAll)
			got := <-told
			if e := (*Error)(nil); !errors.As(got, &e) || e.Peer != node(4) || status.Code(got) != tc.code ||
				!strings.Contains(e.Error(), tc.want) {
				t.Errorf("told %v", got)
			}
			for range 5 { // the first few sends may still have credit
				_, err = other.Send(t.Context(), exchange.Message{Split: 1})
			}
			if err != got { //nolint:errorlint // the same
				t.Errorf("sending gives %v", err)
			}
			way.Done()
			other.Done()
			if err := o.Close(); err != got { //nolint:errorlint // the same
				t.Errorf("closing gives %v", err)
			}
			if len(told) > 0 {
				t.Errorf("told again: %v", <-told)
			}
		})
	}
}

// TestBadBatch checks that a batch that cannot be encoded causes a query error rather than a link
// error.
func TestBadBatch(t *testing.T) {
	w := newWorld(t, dag.Edge{Kind: dag.Gather}, 2, 1, 2, types.INT)
	p := w.processes[1]
	way := p.away(1, 0)
	b := exchangetest.NumberBatch(w.mem, -1, 1)
	c := exchangetest.NumberBatch(w.mem, -1, 1)
	b.Cols = append(b.Cols, c.Cols...)
	flow, err := way.Send(t.Context(), exchange.Message{Batch: b, Split: -1})
	if flow != op.Enough || err == nil || errors.As(err, new(*Error)) ||
		err.Error() != "frame: batch has 2 columns, expected 1" {
		t.Errorf("flow %v, %v", flow, err)
	}
	p.cancel(err)
	way.Done()
	if again := p.outs[0].Close(); again != err { //nolint:errorlint // the same
		t.Errorf("closing gives %v", again)
	}
	if len(p.failures) > 0 {
		t.Errorf("told %v", p.failures)
	}
}

// TestLeft checks the error that is returned when a link is closed before all of its
// producer-consumer pairs have finished.
func TestLeft(t *testing.T) {
	w := newWorld(t, dag.Edge{Kind: dag.Gather}, 2, 1, 2, types.INT)
	p := w.processes[1]
	p.away(1, 0)
	for range 2 {
		if err := p.outs[0].Close(); !errors.Is(err, errLeft) {
			t.Errorf("err = %v", err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := p.outs[0].PairSender(0, 0).Send(ctx, exchange.Message{Split: 1}); err == nil {
		t.Error("something is sent")
	}
	if len(p.failures) > 0 {
		t.Error(fmt.Sprint(p.failures))
	}
}
