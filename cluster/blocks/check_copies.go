package blocks

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// QuarantineIfDamaged reads an entire block from disk, given only its ID. If the replica does not
// match the checksums in its disk file, it is quarantined and the error is a *block.CorruptError.
func (l *LocalStore) QuarantineIfDamaged(
	ctx context.Context, id namespace.BlockID,
) (b namespace.Block, found bool, err error) {
	b, found, err = l.store.QuarantineIfDamaged(ctx, id)
	var corrupt *block.CorruptError
	if errors.As(err, &corrupt) {
		l.reportDamage(corrupt)
	}
	return b, found, err
}

// damageLog records the most recent damaged replicas and their total count. It is safe for
// concurrent use.
type damageLog struct {
	mu     sync.Mutex
	total  int64
	recent []*block.CorruptError
}

// maxDamages is the number of errors that a damageLog retains.
const maxDamages = 1000

func (d *damageLog) add(e *block.CorruptError) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.total++
	if d.recent = append(d.recent, e); len(d.recent) > maxDamages {
		d.recent = slices.Delete(d.recent, 0, 1)
	}
}

func (d *damageLog) count() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.total
}

// since returns the errors that were recorded after the first n errors, and the total number of
// errors.
func (d *damageLog) since(n int64) ([]*block.CorruptError, int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.recent[max(0, int64(len(d.recent))-(d.total-n)):]), d.total
}

// progressInterval is how often a check reports its progress.
const progressInterval = 500 * time.Millisecond

// Check implements api.BlocksServer.
func (s *Service) Check(req *api.CheckRequest, stream grpc.ServerStreamingServer[api.CheckResponse]) error {
	ctx, l := stream.Context(), s.Store.local
	usage := l.store.Usage()
	resp := &api.CheckResponse{Total: usage.DiskBytes}
	var whole []namespace.Block
	lastSent := time.Now()
	known := l.damages.count() // the report also covers damage that readers find during this check
	if req.Bad != nil {
		known = min(known, req.GetBad())
	}
	sendProgress := func() error {
		var found []*block.CorruptError
		found, known = l.damages.since(known)
		for _, e := range found {
			resp.Faults = append(resp.Faults, &api.Fault{
				Block: e.Block[:], Path: e.Path, Offset: e.Offset, Reason: e.Reason,
			})
		}
		resp.Whole = namespace.PackBlocks(whole)
		err := stream.Send(resp)
		resp = &api.CheckResponse{Done: resp.GetDone(), Total: max(resp.GetTotal(), resp.GetDone())}
		whole, lastSent = whole[:0], time.Now()
		return err
	}
	if err := sendProgress(); err != nil {
		return err
	}
	for id := range l.store.IDs(req.GetFrom(), req.GetTo()) {
		b, here, err := l.QuarantineIfDamaged(ctx, id)
		if ctx.Err() != nil {
			return EncodeError(ctx.Err())
		}
		var corrupt *block.CorruptError
		switch {
		case errors.As(err, &corrupt):
		case err != nil: // disk read error
			resp.Faults = append(resp.Faults, &api.Fault{Block: id[:], Reason: err.Error()})
		case here:
			whole = append(whole, b)
			resp.Done += int64(b.Length)
		}
		if len(whole) >= blocksPerMessage || l.damages.count()-known >= maxDamages/2 ||
			len(resp.GetFaults()) >= maxDamages || time.Since(lastSent) >= progressInterval {
			if err := sendProgress(); err != nil {
				return err
			}
		}
	}
	return sendProgress()
}
