package queryclient

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// A query cannot be retried once rows have been delivered to the caller. The first rows are
// therefore buffered until their size reaches holdBytes, or until holdTime has passed. Most results
// are complete before either limit is reached, so a server failure usually causes a retry instead
// of an error.
const (
	holdBytes = 64 << 10
	holdTime  = 250 * time.Millisecond
)

// answerReader reads one server's response to a query.
type answerReader struct {
	q        *query
	requests *requestSender
	messages <-chan receivedMessage

	dec          *frame.Decoder
	partialFrame []byte           // incomplete frame
	heldRows     [][]byte         // frames not yet delivered to the caller
	bytes        int              // total size of heldRows
	holdOver     <-chan time.Time // fires when heldRows must be delivered
}

// receivedMessage is the result of one Recv call.
type receivedMessage struct {
	m   *api.RunResponse
	err error
}

// receiveMessages forwards the messages of a stream to a channel until the stream ends or ctx is
// canceled, and then closes the channel. The ctx argument is the stream's context.
func receiveMessages(
	ctx context.Context, stream grpc.BidiStreamingClient[api.RunRequest, api.RunResponse], to chan<- receivedMessage,
) {
	defer close(to)
	for {
		m, err := stream.Recv()
		select {
		case to <- receivedMessage{m, err}:
		case <-ctx.Done():
			return
		}
		if err != nil {
			return
		}
	}
}

// handleMessages handles the server's messages until the job has ended.
func (a *answerReader) handleMessages(ctx context.Context) error {
	defer func() {
		if a.dec != nil {
			a.dec.Release()
		}
	}()
	for {
		var over bool
		var err error
		select {
		case h, ok := <-a.messages:
			switch {
			case !ok:
				return ctx.Err()
			case errors.Is(h.err, io.EOF):
				return status.Error(codes.Aborted, "the server ended its response unexpectedly")
			case h.err != nil:
				return h.err
			}
			over, err = a.handleMessage(ctx, h.m)
		case <-a.holdOver:
			err = a.deliverRows(ctx)
		}
		switch {
		case over:
			return err
		case err != nil:
			_ = a.requests.Send(&api.RunRequest{What: &api.RunRequest_Cancel{Cancel: err.Error()}})
			return a.waitForEnd(err)
		}
	}
}

// handleMessage handles one message. The result named over reports whether that was the last
// message, in which case the query has either finished or must be retried on another server.
func (a *answerReader) handleMessage(ctx context.Context, m *api.RunResponse) (over bool, err error) {
	switch what := m.GetWhat().(type) {
	case *api.RunResponse_Begun:
		a.q.hasBegun = true
		if a.q.rows > 0 {
			return true,
				a.q.setResult(errors.New("the server restarted the query after rows had already been returned"))
		}
		if len(a.q.rt.Validate) > 0 && !what.Begun.GetValidated() {
			return false, errNotValidated
		}
		if a.q.rt.OnWaiting != nil {
			a.q.rt.OnWaiting(what.Begun.GetAttempt() == 0)
		}
		return false, a.beginAttempt()
	case *api.RunResponse_Rows:
		return false, a.addRows(ctx, what.Rows)
	case *api.RunResponse_Progress:
		a.q.setProgress(what.Progress)
	case *api.RunResponse_Over:
		if what.Over.GetStatus() == "done" {
			if err := a.deliverRows(ctx); err != nil {
				return true, a.q.setResult(err)
			}
		}
		return true, a.q.handleEnd(what.Over)
	}
	return false, nil
}

// errNotValidated is returned when the server runs an earlier version that cannot validate files.
var errNotValidated = &jobError{
	"the server cannot check whether the query's cached file metadata is current", dag.ErrChanged,
}

// beginAttempt resets the reader for a new attempt. At this point, no rows from the previous
// attempt have been delivered to the caller.
func (a *answerReader) beginAttempt() (err error) {
	if a.dec != nil {
		a.dec.Release()
	}
	a.partialFrame, a.heldRows, a.bytes, a.holdOver = nil, nil, 0, nil
	a.dec, err = frame.NewDecoder(a.q.rt.Env.Alloc, queryjobs.ColumnTypes(a.q.graph.Schema))
	return err
}

var errRows = errors.New("the server sent malformed rows")

// addRows handles one chunk of a frame of rows.
func (a *answerReader) addRows(ctx context.Context, m *api.Rows) error {
	if len(a.partialFrame)+len(m.GetFrame()) > frame.MaxBytes || a.dec == nil {
		return errRows
	}
	a.partialFrame = append(a.partialFrame, m.GetFrame()...)
	if m.GetMore() {
		return nil
	}
	a.heldRows, a.bytes = append(a.heldRows, a.partialFrame), a.bytes+len(a.partialFrame)
	a.partialFrame = nil
	if a.q.rows > 0 || a.bytes >= holdBytes {
		return a.deliverRows(ctx)
	}
	if a.holdOver == nil {
		a.holdOver = time.After(holdTime)
	}
	return nil
}

// deliverRows passes the buffered rows to the caller.
func (a *answerReader) deliverRows(ctx context.Context) error {
	if len(a.heldRows) > 0 {
		client.StayWithNode(ctx)
	}
	for _, data := range a.heldRows {
		flow, err := a.q.takeRows(ctx, a.dec, data)
		if err != nil {
			return err
		}
		if flow == op.Enough {
			_ = a.requests.Send(&api.RunRequest{What: &api.RunRequest_Enough{Enough: true}})
		}
	}
	a.heldRows, a.bytes, a.holdOver = nil, 0, nil
	return nil
}

// waitForEnd waits for the server to finish a job that this client has canceled, so that the job's
// slots are free before the client exits.
func (a *answerReader) waitForEnd(cause error) error {
	for h := range a.messages {
		if h.err != nil || h.m.GetOver() != nil {
			break
		}
	}
	return a.q.setResult(cause)
}

// takeRows decodes a frame and passes its rows to the caller of the query.
func (q *query) takeRows(ctx context.Context, dec *frame.Decoder, data []byte) (op.Flow, error) {
	f := frame.FromBytes(data)
	defer f.Release()
	m, err := dec.Decode(f)
	if err != nil {
		return op.Enough, err
	}
	if m.Batch == nil {
		return op.Enough, errRows
	}
	defer m.Batch.Release()
	q.rows += int64(m.Batch.Rows)
	return q.rt.Result(ctx, m.Batch.Cols, m.Batch.Rows)
}
