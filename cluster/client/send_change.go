package client

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// Outcome is the result of a change.
type Outcome struct {
	Index    uint64 // log index at which the change was applied
	Repeated bool   // an earlier attempt had already been applied
	Err      error  // the reason, if the change was refused; wraps an error from package state or namespace
	File     *api.File
}

// Propose submits an entry to the cluster, which applies it once no matter how often it is resent.
// The client sets the entry's time, client ID and sequence number. An error means that no response
// was received; a refusal is reported in the Outcome.
func (c *Client) Propose(ctx context.Context, e state.Entry) (Outcome, error) {
	change, err := c.Begin(ctx)
	if err != nil {
		return Outcome{}, err
	}
	defer change.End()
	return change.Propose(ctx, e)
}

// A Change is a request that takes effect once, no matter how many times it is sent. It is not safe
// for concurrent use. The caller must call End.
type Change struct {
	client *Client
	seq    uint64
	at     int64 // timestamp; 0 if not sent yet
}

// A Stamp identifies a change to the cluster.
type Stamp struct {
	Client, Seq uint64
	Time        int64 // cluster time in microseconds
}

// stampBytes is an upper bound on the size that a Stamp adds to an entry.
const stampBytes = 64

// Begin starts a change. It blocks while too many other changes are in progress.
func (c *Client) Begin(ctx context.Context) (*Change, error) {
	seq, err := c.window.acquire(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return &Change{client: c, seq: seq}, nil
}

// End releases the change, which must not be sent again.
func (h *Change) End() { h.client.window.release(h.seq) }

// checkSize returns an error if an entry is too large for the log, in which case retrying is
// pointless.
func checkSize(e state.Entry) error {
	data, err := state.Encode(e)
	if err != nil {
		return err
	}
	if len(data) > state.MaxEntry-stampBytes {
		return fmt.Errorf("%w: its log entry would be %d KB, but the limit is %d KB",
			ErrTooLarge, len(data)>>10, state.MaxEntry>>10)
	}
	return nil
}

// Propose sends an entry, like Client.Propose. The cluster does not record refusals that are caused
// by an entry's blocks or lease, so after such a refusal the entry may be resent with different
// blocks or a different lease.
func (h *Change) Propose(ctx context.Context, e state.Entry) (Outcome, error) {
	if err := checkSize(e); err != nil {
		return Outcome{}, err
	}
	return h.Send(ctx, func(ctx context.Context, conn grpc.ClientConnInterface, s Stamp) (*api.ProposeResponse, error) {
		if e.Kind == state.Files {
			e.Files.Client, e.Files.Seq, e.Files.Time = s.Client, s.Seq, s.Time
		} else {
			e.Client, e.Seq, e.Time = s.Client, s.Seq, s.Time
		}
		data, err := state.Encode(e)
		if err != nil {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
		return api.NewCoordinatorClient(conn).Propose(ctx, &api.ProposeRequest{Entry: data})
	})
}

// Send sends the change by invoking the given callback for each node in turn.
func (h *Change) Send(
	ctx context.Context, call func(context.Context, grpc.ClientConnInterface, Stamp) (*api.ProposeResponse, error),
) (Outcome, error) {
	o, again, err := h.sendOnce(ctx, call)
	if again {
		h.at = 0
		o, _, err = h.sendOnce(ctx, call)
	}
	return o, err
}

// sendOnce sends the change, stamped with the estimated cluster time. It returns true for retry if
// only the timestamp was rejected. In that case the client's or the cluster's clock has been
// changed, and the next attempt fetches the cluster's time again.
func (h *Change) sendOnce(
	ctx context.Context, call func(context.Context, grpc.ClientConnInterface, Stamp) (*api.ProposeResponse, error),
) (o Outcome, retry bool, err error) {
	c, fresh := h.client, h.at == 0
	if fresh {
		if h.at, err = c.clusterMicros(ctx); err != nil {
			return Outcome{}, false, err
		}
	}
	var resp *api.ProposeResponse
	ahead := false
	maybe, err := c.callUntilAnswered(ctx, true, false,
		func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			resp, err = call(ctx, conn, Stamp{c.id, h.seq, h.at})
			ahead = isClockAhead(err)
			return err
		})
	maybe = maybe || !fresh
	if err != nil {
		if ahead {
			c.forgetTime()
			err = fmt.Errorf("%w; %w", err, ErrClock)
		}
		return Outcome{}, ahead && !maybe, err
	}
	refusal := DecodeRefusal(resp.GetRefusal())
	// the request is too old to deduplicate, so retry only if no earlier attempt could have been
	// applied
	if errors.Is(refusal, state.ErrStale) {
		c.forgetTime()
		return Outcome{}, !maybe, fmt.Errorf("%w: %w", ErrUnknown, refusal)
	}
	return Outcome{Index: resp.GetIndex(), Repeated: resp.GetRepeated(), Err: refusal, File: resp.GetFile()}, false, nil
}
