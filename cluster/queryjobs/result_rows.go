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

// resultLimits limits the buffering of rows that clients have not read yet.
var resultLimits = resultqueue.Limits{Memory: 1 << 20, Disk: 1 << 30, TotalDisk: 8 << 30, StallDelay: time.Second}

// A resultSender encodes an attempt's result rows as frames and sends them to the client in the
// background.
type resultSender struct {
	job      *gatewayJob
	encoder  *frame.Encoder
	queue    *resultqueue.Queue
	madeRows atomic.Int64        // number of rows produced, including rows that the client has not read yet
	kept     []resultqueue.Frame // all frames so far; nil once they are too large to cache
	keptSize int                 // total size of the frames in bytes

	ctx    context.Context // canceled to stop sending
	cancel context.CancelFunc
	result chan error // result of sendQueued; nil means that all rows were sent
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

// sendQueued sends queued rows to the client until there are no more. It then closes the queue, so
// that no task stays blocked on it.
func (w *resultSender) sendQueued() error {
	defer w.closeQueue()
	for {
		f, err := w.queue.Take(w.ctx)
		// The spilled rows could not be read back from disk.
		if err != nil && !errors.Is(err, io.EOF) && w.ctx.Err() == nil {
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

// finish waits until the client has received all rows or wants no more.
func (w *resultSender) finish() error {
	w.queue.End()
	err := <-w.result
	w.result <- err
	return err
}

// abandon stops sending and discards the unsent rows.
func (w *resultSender) abandon() {
	w.cancel()
	w.result <- <-w.result
}

func (w *resultSender) closeQueue() {
	if err := w.queue.Close(); err != nil {
		w.job.gateway.cfg.Logger.Debug("cannot close a result queue", zap.Error(err))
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

// StoredResults returns the size in bytes of the unread results on this server's disk.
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

// sendBatch implements operators.RowReceiver. It blocks while the queue is full.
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

// keep saves a frame so that it can be added to the result cache.
func (w *resultSender) keep(f resultqueue.Frame) {
	if w.keptSize += len(f.Data); w.keptSize > maxCachedResult {
		w.kept = nil
	}
	if w.kept != nil {
		w.kept = append(w.kept, f)
	}
}

// sendFrame encodes a batch as one frame and queues it. Batches of wide rows must be split first,
// because frames do not count toward any memory limit.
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
