package queryjobs

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/resultqueue"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
)

// resultLimits bound the rows that clients have not read yet.
var resultLimits = resultqueue.Limits{Memory: 1 << 20, Disk: 1 << 30, TotalDisk: 8 << 30, StallDelay: time.Second}

// resultSender makes frames of the rows of an attempt's result and, in the background, sends them to the client.
type resultSender struct {
	job      *gatewayJob
	encoder  *frame.Encoder
	queue    *resultqueue.Queue
	madeRows atomic.Int64        // whether the client has read them or not
	kept     []resultqueue.Frame // all frames; nil: they are too many for the cache
	keptSize int                 // of them in bytes

	ctx    context.Context // of what is sent
	cancel context.CancelFunc
	result chan error // of sendQueued; nil: all rows were sent
}

func newResultSender(r *gatewayJob) (*resultSender, error) {
	enc, err := frame.NewEncoder(r.gateway.cfg.Alloc, ColumnTypes(r.graph.Schema))
	if err != nil {
		return nil, err
	}
	w := &resultSender{job: r, encoder: enc, result: make(chan error, 1), kept: []resultqueue.Frame{}}
	w.queue = resultqueue.New(r.gateway.resultSpace, func(blocked bool) { r.gateway.unlogged.setIdle(r.id, blocked) })
	w.ctx, w.cancel = context.WithCancel(r.ctx)
	go func() { w.result <- w.sendQueued() }()
	return w, nil
}

// sendQueued sends the rows to the client until their end. Then it closes the queue, so that no task waits for room in it.
func (w *resultSender) sendQueued() error {
	defer w.closeQueue()
	for {
		f, err := w.queue.Take(w.ctx)
		if err != nil && !errors.Is(err, io.EOF) && w.ctx.Err() == nil { // the disk has lost some
			w.job.cancel(&cancelError{err.Error()})
		}
		if err == nil {
			err = w.sendRows(f)
		}
		select {
		case <-w.job.enoughRows:
			return nil
		default:
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// finish waits until the client has got all rows, or wants no more.
func (w *resultSender) finish() error {
	w.queue.End()
	err := <-w.result
	w.result <- err
	return err
}

// abandon ends the sending, and drops the rows that were not sent.
func (w *resultSender) abandon() {
	w.cancel()
	w.result <- <-w.result
}

func (w *resultSender) closeQueue() {
	if err := w.queue.Close(); err != nil {
		w.job.gateway.cfg.Logger.Debug("the end of a result", zap.Error(err))
	}
}

func (w *resultSender) sendRows(f resultqueue.Frame) error {
	w.job.sentRows.Add(f.Rows)
	for data := f.Data; len(data) > 0; {
		k := min(len(data), rowsMessageBytes)
		m := &api.Rows{Frame: data[:k], More: k < len(data)}
		if err := w.job.send(w.ctx, &api.RunResponse{What: &api.RunResponse_Rows{Rows: m}}); err != nil {
			return err
		}
		data = data[k:]
	}
	return nil
}

// StoredResults returns how many bytes of results are on this server's disk until their clients read them.
func (g *Gateway) StoredResults() int64 { return g.resultSpace.Used() }

// ColumnTypes returns the types of the columns of a result.
func ColumnTypes(schema types.Schema) []types.Type {
	list := make([]types.Type, len(schema))
	for i, c := range schema {
		list[i] = c.Type
	}
	return list
}

func (w *resultSender) close() { w.encoder.Release() }

const rowsMessageBytes = 1 << 20

// sendBatch implements operators.RowReceiver. It waits while the client does not read and the queue is full.
func (w *resultSender) sendBatch(ctx context.Context, cols []arrow.Array, n int) (op.Flow, error) {
	select {
	case <-w.job.enoughRows:
		return op.Enough, nil
	default:
	}
	for b := range frame.SplitBatch(&op.Batch{Cols: cols, Rows: n, Split: -1}, rowsMessageBytes) {
		if flow, err := w.sendFrame(ctx, b); flow == op.Enough {
			return flow, err
		}
	}
	return op.More, nil
}

// keep notes a frame for the cache of results.
func (w *resultSender) keep(f resultqueue.Frame) {
	if w.keptSize += len(f.Data); w.keptSize > maxCachedResult {
		w.kept = nil
	}
	if w.kept != nil {
		w.kept = append(w.kept, f)
	}
}

// sendFrame makes one frame of a batch: wide rows come a few at a time, since no limit counts the memory of a frame.
func (w *resultSender) sendFrame(ctx context.Context, b *op.Batch) (op.Flow, error) {
	f, err := w.encoder.Encode(frame.Message{Kind: frame.Batch, Split: -1, Batch: b})
	if err != nil {
		return op.Enough, err
	}
	data := make([]byte, 0, f.Len())
	for _, p := range f.Pieces() {
		data = append(data, p...)
	}
	f.Release()
	made := resultqueue.Frame{Data: data, Rows: int64(b.Rows)}
	if err := w.queue.Put(ctx, made); err != nil {
		select {
		case <-w.job.enoughRows:
			return op.Enough, nil
		default:
			return op.Enough, err
		}
	}
	w.keep(made)
	w.madeRows.Add(int64(b.Rows))
	return op.More, nil
}
