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

// Read fills dst with a block's bytes from off on, from the first copy that is intact: this server's or another's. Every byte is checked against the
// checksum that the namespace has. Data from other servers is cached if willReread is set.
func (p *ReplicatedStore) Read(ctx context.Context, b namespace.Block, off int64, dst []byte, willReread bool) error {
	if p.local.Has(b) && p.local.Read(ctx, b, off, dst, willReread) == nil {
		return nil
	}
	return p.cache.readThrough(b, off, dst, willReread, func(from, to int64, sink func(at int64, part []byte) error) error {
		_, err := p.ReadRange(ctx, b, from, to, sink)
		return err
	})
}

// ReadRange gives the part [from, to) of a block, which begins and ends at chunks, to sink, piece by piece and in order, each
// checked. sink may use a piece only during the call. It returns the servers that it asked in vain.
func (p *ReplicatedStore) ReadRange(ctx context.Context, b namespace.Block, from, to int64, sink func(at int64, part []byte) error) ([]state.ID, error) {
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

// readFromServers asks some servers, and then, as a last resort, all others.
func (p *ReplicatedStore) readFromServers(ctx context.Context, v *Placement, b namespace.Block, ask []state.ID, from, to int64, sink func(at int64, part []byte) error) (failed []state.ID, err error) {
	var said []string
	asked := map[state.ID]bool{}
	away := false // a server that may have a copy has not answered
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
	// When all fail, the ring may have changed, or a copy may be on its way. So there is a second round, with the servers of then, and with
	// more patience: a slow one may have the last copy.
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
			said = append(said, "this server does not know yet which others there are")
		}
		again := p.Placement()
		if again == v && !slow && away {
			break // servers that do not answer will not do so in a moment; if all did, the block may have moved to one that had been asked already
		}
		v, patience, away = again, 5*p.slowAfter, false
		clear(asked)
	}
	p.logger.Warn("a block cannot be read", zap.Stringer("block", b.ID), zap.Strings("said", said))
	kind := ErrNoCopy
	if away {
		kind = ErrNoAnswer
	}
	return failed, fmt.Errorf("block %s: %w: %s", b.ID, kind, strings.Join(said, "; "))
}

// sortSilentLast gives servers in their order, and those that do not answer behind the others.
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

// waitForServerList waits for a moment until this server's copy of the log has all servers, and tells whether it has.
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
var errSlow = errors.New("it has not answered")

// getWithTimeout is get, unless a server says nothing for too long, or is not there.
func (p *ReplicatedStore) getWithTimeout(ctx context.Context, v *Placement, id state.ID, b namespace.Block, from, to int64, patience time.Duration, sink func([]byte) error) (int64, error) {
	slow := fmt.Errorf("%w for %v", errSlow, patience)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	alarm := time.AfterFunc(patience, func() { cancel(slow) })
	defer alarm.Stop()
	var got atomic.Bool // data has come: more of it may fill the line, so that no answer passes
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
		alarm.Stop() // the time that sink takes is not the server's
		err := sink(part)
		alarm.Reset(patience)
		return err
	})
	if err != nil && wire.IsSilenced(ctx) {
		err = wire.ErrSilent
	}
	if err != nil && errors.Is(context.Cause(ctx), slow) {
		p.pinger.Ping(v.Addr(id)) // so that the next reader need not wait if it is gone
		err = slow
	}
	return n, err
}

// Owners are the servers on which a block belongs, by this server's log.
func (p *ReplicatedStore) Owners(b namespace.Block) []state.ID {
	return nodeIDs(p.Placement().Owners(position(b)))
}

func isOwner(v *Placement, b namespace.Block, id state.ID) bool {
	return slices.Contains(v.Owners(position(b)), [16]byte(id))
}

// ChunkChecksums returns the checksums of a large block's chunks, which make up that of the block.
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
	if !ok { // it was read from this server, which had it by then
		return p.local.ChunkChecksums(ctx, b)
	}
	return sums, nil
}

// FetchCopy copies a block to this server's disk, from the servers that are given or, if there are none, from those that may have it. If a copy is
// here already, FetchCopy reads it. A whole copy that does not match b is an error, and stays: the caller may be wrong. A damaged copy is taken out
// of use and replaced. A copy that cannot be read from the disk is an error.
func (p *ReplicatedStore) FetchCopy(ctx context.Context, h WriteHeader, b namespace.Block, from []state.ID) error {
	if p.local.Has(b) {
		got, here, err := p.local.QuarantineIfDamaged(ctx, b.ID) // its name may not have been durable yet
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && here && got == b:
			return nil
		case err == nil && here:
			return fmt.Errorf("block %s is here, with checksum %08x and not %08x", b.ID, got.CRC, b.CRC)
		case err != nil && !isNoCopy(err): // it is still in use, and may be whole or not
			return fmt.Errorf("block %s is here, and cannot be examined: %w", b.ID, err)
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
