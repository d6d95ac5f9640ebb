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

// A query cannot begin anew once its rows were handed out. So the first of them are held back until there are so many, or so much time has passed:
// most answers are whole by then, and a server that dies before their end costs a further attempt, not the answer.
const (
	holdBytes = 64 << 10
	holdTime  = 250 * time.Millisecond
)

// answerReader is the answer of one server to a query.
type answerReader struct {
	q        *query
	requests *requestSender
	messages <-chan receivedMessage

	dec      *frame.Decoder
	piece    []byte           // of a frame whose end is to come
	heldRows [][]byte         // frames that are not handed out yet
	bytes    int              // of them
	holdOver <-chan time.Time // when they are
}

// receivedMessage is a message, or the error that came in its place.
type receivedMessage struct {
	m   *api.RunResponse
	err error
}

// receiveMessages passes on the messages of a stream until it ends, or ctx, its context, does. Then it closes the channel.
func receiveMessages(ctx context.Context, stream grpc.BidiStreamingClient[api.RunRequest, api.RunResponse], to chan<- receivedMessage) {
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
				return status.Error(codes.Aborted, "the server has ended its answer too soon")
			case h.err != nil:
				return h.err
			}
			over, err = a.handleMessage(ctx, h.m)
		case <-a.holdOver:
			err = a.handOutRows(ctx)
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

// handleMessage handles a message. over reports that it was the last: the query is settled, or another server is to be asked.
func (a *answerReader) handleMessage(ctx context.Context, m *api.RunResponse) (over bool, err error) {
	switch what := m.GetWhat().(type) {
	case *api.RunResponse_Begun:
		a.q.hasBegun = true
		if a.q.rows > 0 {
			return true, a.q.setResult(errors.New("the server begins the query anew though rows of it were handed out"))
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
			if err := a.handOutRows(ctx); err != nil {
				return true, a.q.setResult(err)
			}
		}
		return true, a.q.handleEnd(what.Over)
	}
	return false, nil
}

// errNotValidated ends a query whose server is of an earlier version.
var errNotValidated = &jobError{"the server does not validate files that planning had in a cache", dag.ErrChanged}

// beginAttempt is called at the begin of an attempt. No rows of the one before were handed out.
func (a *answerReader) beginAttempt() (err error) {
	if a.dec != nil {
		a.dec.Release()
	}
	a.piece, a.heldRows, a.bytes, a.holdOver = nil, nil, 0, nil
	a.dec, err = frame.NewDecoder(a.q.rt.Env.Alloc, queryjobs.ColumnTypes(a.q.graph.Schema))
	return err
}

var errRows = errors.New("the server sends rows that are none")

// addRows takes a piece of a frame of rows.
func (a *answerReader) addRows(ctx context.Context, m *api.Rows) error {
	if len(a.piece)+len(m.GetFrame()) > frame.MaxBytes || a.dec == nil {
		return errRows
	}
	a.piece = append(a.piece, m.GetFrame()...)
	if m.GetMore() {
		return nil
	}
	a.heldRows, a.bytes = append(a.heldRows, a.piece), a.bytes+len(a.piece)
	a.piece = nil
	if a.q.rows > 0 || a.bytes >= holdBytes {
		return a.handOutRows(ctx)
	}
	if a.holdOver == nil {
		a.holdOver = time.After(holdTime)
	}
	return nil
}

// handOutRows hands out the rows that are held.
func (a *answerReader) handOutRows(ctx context.Context) error {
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

// waitForEnd waits for the end of a job that this client has ended, so that its slots are free when it goes.
func (a *answerReader) waitForEnd(cause error) error {
	for h := range a.messages {
		if h.err != nil || h.m.GetOver() != nil {
			break
		}
	}
	return a.q.setResult(cause)
}

// takeRows hands rows to the caller of the query.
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
