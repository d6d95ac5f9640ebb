package blocks

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Read fills dst with a block's bytes starting at off, using the first intact replica, local or
// remote. All data is verified against the checksum in the namespace. Remote data is cached if
// willReread is set.
func (p *ReplicatedStore) Read(ctx context.Context, b namespace.Block, off int64, dst []byte, willReread bool) error {
	if p.local.Has(b) && p.local.Read(ctx, b, off, dst, willReread) == nil {
		return nil
	}
	return p.cache.readThrough(b, off, dst, willReread,
		func(from, to int64, sink func(at int64, part []byte) error) error {
			_, err := p.ReadRange(ctx, b, from, to, sink)
			return err
		})
}

// ReadRange reads the chunk-aligned range [from, to) of a block and passes it to sink in order, in
// verified parts. sink must not retain a part. ReadRange returns the servers that failed to provide
// the data.
func (p *ReplicatedStore) ReadRange(
	ctx context.Context, b namespace.Block, from, to int64, sink func(at int64, part []byte) error,
) ([]state.ID, error) {
	v := p.Placement()
	return p.readFromServers(ctx, v, b, nodeIDs(v.Readers(position(b), p.self.Node)), from, to, sink)
}

func nodeIDs(list [][16]byte) []state.ID {
	ids := make([]state.ID, len(list))
	for i, id := range list {
		ids[i] = id
	}
	return ids
}

// readFromServers tries the given servers first, and then all other servers as a last resort.
func (p *ReplicatedStore) readFromServers(
	ctx context.Context, v *Placement, b namespace.Block, ask []state.ID, from, to int64,
	sink func(at int64, part []byte) error,
) (failed []state.ID, err error) {
	var said []string
	asked := map[state.ID]bool{}
	away := false // set if a server that may have a replica does not respond
	at, patience, slow := from, p.slowAfter, false
	try := func(id state.ID) (bool, error) {
		if asked[id] || at >= to {
			return at >= to, nil
		}
		asked[id] = true
		_, err := p.getWithTimeout(ctx, v, id, b, at, to, patience, func(part []byte) error {
			err := sink(at, part)
			at += int64(len(part))
			return err
		})
		slow = slow || errors.Is(err, errSlow)
		var mine *sinkError
		if errors.As(err, &mine) {
			return false, mine.err
		}
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if err == nil {
			return true, nil
		}
		away = away || !isNoCopy(err)
		failed = append(failed, id)
		said = append(said, fmt.Sprintf("%s: %v", v.Name(id), err))
		return false, nil
	}
	// If all servers fail, the ring may have changed or a replica may be in transit. The second
	// round uses the current membership and a longer timeout, since a slow server may have the last
	// replica.
	for range 2 {
		list := slices.Clone(ask)
		for n := range v.state.Nodes() {
			if n.Status != state.Evicted {
				list = append(list, n.ID)
			}
		}
		for _, id := range p.sortSilentLast(v, list) {
			done, err := try(id)
			if done || err != nil {
				if isOwner(v, b, p.self.Node) && asked[p.self.Node] {
					p.onMissing(b)
				}
				return failed, err
			}
		}
		if !p.waitForServerList(ctx) {
			away = true
			said = append(said, "this server does not yet know all members of the cluster")
		}
		again := p.Placement()
		if again == v && !slow && away {
			// Retrying cannot help while servers are unresponsive. If all servers responded, a
			// retry may find a block that has moved.
			break
		}
		v, patience, away = again, 5*p.slowAfter, false
		clear(asked)
	}
	p.logger.Warn("cannot read block", zap.Stringer("block", b.ID), zap.Strings("said", said))
	kind := ErrNoCopy
	if away {
		kind = ErrNoAnswer
	}
	return failed, fmt.Errorf("block %s: %w: %s", b.ID, kind, strings.Join(said, "; "))
}

// sortSilentLast returns the list with the unresponsive servers moved to the end.
func (p *ReplicatedStore) sortSilentLast(v *Placement, list []state.ID) []state.ID {
	var first, silent []state.ID
	for _, id := range list {
		if p.checkSilent(v, id) {
			silent = append(silent, id)
		} else {
			first = append(first, id)
		}
	}
	return append(first, silent...)
}

// waitForServerList waits briefly until this server's copy of the log includes all servers, and
// reports whether it does.
func (p *ReplicatedStore) waitForServerList(ctx context.Context) bool {
	for end := time.Now().Add(p.slowAfter); !p.hasAllServers(); {
		if !time.Now().Before(end) {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(50 * time.Millisecond):
		}
	}
	return true
}

// errSlow means that a server has sent nothing for too long.
var errSlow = errors.New("no response")

// getWithTimeout is like getFrom, but fails if the server is unreachable or sends nothing for too
// long.
func (p *ReplicatedStore) getWithTimeout(
	ctx context.Context, v *Placement, id state.ID, b namespace.Block, from, to int64, patience time.Duration,
	sink func([]byte) error,
) (int64, error) {
	slow := fmt.Errorf("%w for %v", errSlow, patience)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	alarm := time.AfterFunc(patience, func() { cancel(slow) })
	defer alarm.Stop()
	var got atomic.Bool // set once data arrives, because a transfer may saturate the link and delay pings
	if id != p.self.Node {
		var stop func()
		ctx, stop = wire.WithSilenceGuard(ctx, pingAfter, func() bool {
			if got.Load() {
				return false
			}
			p.pinger.Ping(v.Addr(id))
			return p.pinger.SilentFor(v.Addr(id)) >= silenceTimeout
		})
		defer stop()
	}
	n, err := p.getFrom(ctx, v, id, b, from, to, func(part []byte) error {
		got.Store(true)
		alarm.Stop() // do not count time spent in sink against the server
		err := sink(part)
		alarm.Reset(patience)
		return err
	})
	if err != nil && wire.IsSilenced(ctx) {
		err = wire.ErrSilent
	}
	if err != nil && errors.Is(context.Cause(ctx), slow) {
		p.pinger.Ping(v.Addr(id)) // if the server is down, later readers can skip it
		err = slow
	}
	return n, err
}

// Owners returns the servers that should store a block, according to this server's log.
func (p *ReplicatedStore) Owners(b namespace.Block) []state.ID {
	return nodeIDs(p.Placement().Owners(position(b)))
}

func isOwner(v *Placement, b namespace.Block, id state.ID) bool {
	return slices.Contains(v.Owners(position(b)), [16]byte(id))
}

// ChunkChecksums returns the checksums of a large block's chunks. Combining them yields the
// checksum of the whole block.
func (p *ReplicatedStore) ChunkChecksums(ctx context.Context, b namespace.Block) ([]uint32, error) {
	if sums, ok := p.checksums.Get(b.ID); ok {
		return sums, nil
	}
	if p.local.Has(b) {
		if sums, err := p.local.ChunkChecksums(ctx, b); err == nil {
			p.checksums.Add(b.ID, sums, 1)
			return sums, nil
		}
	}
	_, err := p.ReadRange(ctx, b, 0, min(block.Chunk, int64(b.Length)), func(int64, []byte) error { return nil })
	if err != nil {
		return nil, err
	}
	sums, ok := p.checksums.Get(b.ID)
	if !ok { // the block arrived in the meantime and was read locally
		return p.local.ChunkChecksums(ctx, b)
	}
	return sums, nil
}

// FetchCopy copies a block to this server's disk from the given servers or, if none are given, from
// any server that may have it.
//
// If a local replica already exists, FetchCopy verifies it. A damaged replica is quarantined and
// replaced. An intact replica that does not match b is an error, but is kept because b may be
// wrong. A disk read error is returned to the caller.
func (p *ReplicatedStore) FetchCopy(ctx context.Context, h WriteHeader, b namespace.Block, from []state.ID) error {
	if p.local.Has(b) {
		got, here, err := p.local.QuarantineIfDamaged(ctx, b.ID) // the directory entry may not be durable yet
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && here && got == b:
			return nil
		case err == nil && here:
			return fmt.Errorf("block %s already exists with checksum %08x, expected %08x", b.ID, got.CRC, b.CRC)
		case err != nil && !isNoCopy(err): // the replica is still in use and may or may not be intact
			return fmt.Errorf("block %s already exists but cannot be verified: %w", b.ID, err)
		}
	}
	v := p.Placement()
	if len(from) == 0 {
		from = nodeIDs(v.Readers(position(b), p.self.Node))
	}
	from = slices.DeleteFunc(slices.Clone(from), func(id state.ID) bool { return id == p.self.Node })
	if b.Length <= block.MaxSmall {
		data := make([]byte, 0, b.Length)
		_, err := p.readFromServers(ctx, v, b, from, 0, int64(b.Length), func(_ int64, part []byte) error {
			data = append(data, part...)
			return nil
		})
		if err != nil {
			return err
		}
		return p.local.PutSmall(ctx, h, []SmallBlock{{Block: b, Data: data}})
	}
	w, err := p.local.NewBlock(ctx, h, b.ID)
	if err != nil {
		return err
	}
	_, err = p.readFromServers(ctx, v, b, from, 0, int64(b.Length), func(_ int64, part []byte) error {
		_, err := w.Write(part)
		return err
	})
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	return w.Finish(b)
}
