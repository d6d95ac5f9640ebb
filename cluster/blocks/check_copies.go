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

// QuarantineIfDamaged reads a whole block from disk, by its id alone. A copy that does not match the checksums in its disk file is taken out of use, and
// the error is a *block.CorruptError.
func (l *LocalStore) QuarantineIfDamaged(ctx context.Context, id namespace.BlockID) (b namespace.Block, found bool, err error) {
	b, found, err = l.store.QuarantineIfDamaged(ctx, id)
	var corrupt *block.CorruptError
	if errors.As(err, &corrupt) {
		l.reportDamage(corrupt)
	}
	return b, found, err
}

// damageLog records the copies that were found damaged: the last ones, and the number of all. It is safe for concurrent use.
type damageLog struct {
	mu     sync.Mutex
	total  int64
	recent []*block.CorruptError
}

// maxDamages is how many are remembered.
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

// since returns the damages after the first n, and the number of all.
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
	told := time.Now()
	known := l.damages.count() // readers find damage, too, which this check then does not
	if req.Bad != nil {
		known = min(known, req.GetBad())
	}
	tell := func() error {
		var found []*block.CorruptError
		found, known = l.damages.since(known)
		for _, e := range found {
			resp.Faults = append(resp.Faults, &api.Fault{Block: e.Block[:], Path: e.Path, Offset: e.Offset, Reason: e.Reason})
		}
		resp.Whole = namespace.PackBlocks(whole)
		err := stream.Send(resp)
		resp = &api.CheckResponse{Done: resp.GetDone(), Total: max(resp.GetTotal(), resp.GetDone())}
		whole, told = whole[:0], time.Now()
		return err
	}
	if err := tell(); err != nil {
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
		case err != nil: // the disk does not give it
			resp.Faults = append(resp.Faults, &api.Fault{Block: id[:], Reason: err.Error()})
		case here:
			whole = append(whole, b)
			resp.Done += int64(b.Length)
		}
		if len(whole) >= blocksPerMessage || l.damages.count()-known >= maxDamages/2 || len(resp.GetFaults()) >= maxDamages || time.Since(told) >= progressInterval {
			if err := tell(); err != nil {
				return err
			}
		}
	}
	return tell()
}
