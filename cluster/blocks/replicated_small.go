package blocks

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// maxMessageBytes bounds the bytes of small blocks that one message takes.
const maxMessageBytes = 1 << 20

// PutSmall stores small blocks together: all at one place of the ring, drawn anew each time, so that each of their servers writes
// and syncs them at once. It returns the blocks in the order of data, and the servers that have them: as many as are needed, or the error
// matches ErrTooFewCopies. It keeps no reference to data.
func (p *ReplicatedStore) PutSmall(ctx context.Context, h WriteHeader, data [][]byte) ([]namespace.Block, []state.Holder, error) {
	pos := placement.Position(block.NewID())
	small := make([]SmallBlock, len(data))
	blocks := make([]namespace.Block, len(data))
	copied := slices.Concat(data...) // servers that are slow may still be sent it when the caller has it back
	for i, d := range data {
		d, copied = copied[:len(d):len(d)], copied[len(d):]
		id := block.NewID()
		binary.BigEndian.PutUint64(id[:8], pos)
		blocks[i] = namespace.Block{ID: id, Length: uint32(len(d)), CRC: checksum(d)}
		small[i] = SmallBlock{Block: blocks[i], Data: d}
	}
	before := p.log.State()
	holders, err := p.putGroup(ctx, h, pos, small)
	for began := time.Now(); err != nil && p.waitForChange(ctx, before, began.Add(p.membershipWait(err, len(holders)))); {
		before = p.log.State()
		holders, err = p.putGroup(ctx, h, pos, small) // those that have them already write nothing
	}
	if err != nil {
		return nil, nil, err
	}
	return blocks, holders, err
}

// smallGroup is small blocks on their way to the servers that should have them. It is used by one goroutine.
type smallGroup struct {
	store     *ReplicatedStore
	placement *Placement
	head      WriteHeader
	small     []SmallBlock
	targets   []state.ID       // not asked yet
	skipped   []state.ID       // passed over: they are late with other groups, or silent
	inFlight  int              // asked, and have not answered
	answers   chan groupAnswer // has room for all
}

// groupAnswer is a server's answer about a group.
type groupAnswer struct {
	node   state.ID
	holder state.Holder
	err    error
}

// slowGroupFactor is how long late servers may go on to store a group that is complete, as a multiple of ReplicatedConfig.SlowAfter: a copy that comes a bit late
// is as good as another.
const slowGroupFactor = 4

// putGroup sends a group to the servers that should have it, and to further ones in place of those that fail or are slow.
func (p *ReplicatedStore) putGroup(ctx context.Context, h WriteHeader, pos uint64, small []SmallBlock) ([]state.Holder, error) {
	v := p.Placement()
	h.Epoch = v.Epoch()
	g := &smallGroup{store: p, placement: v, head: h, small: small}
	for id := range p.writeCandidates(v, pos) {
		g.targets = append(g.targets, id)
	}
	g.answers = make(chan groupAnswer, len(g.targets))
	ctx, cancel := context.WithCancel(ctx)
	holders, err := g.storeReplicas(ctx)
	if g.inFlight == 0 || err != nil {
		cancel()
	} else {
		time.AfterFunc(slowGroupFactor*p.slowAfter, cancel) // ctx may be that of the server: a target that never answers would keep the group for ever
	}
	return holders, err
}

// storeReplicas stores the group on as many servers as needed. Others may be under way when it returns. With an error that matches ErrTooFewCopies it returns the servers that have it.
func (g *smallGroup) storeReplicas(ctx context.Context) ([]state.Holder, error) {
	needed := g.placement.RequiredCopies()
	for range needed {
		g.sendToNext(ctx)
	}
	slow := time.NewTimer(g.store.slowAfter)
	defer slow.Stop()
	var holders []state.Holder
	var complaints []string
	full := true // all that failed had no room
	for len(holders) < needed && g.inFlight > 0 {
		select {
		case a := <-g.answers:
			g.inFlight--
			if a.err == nil {
				holders = append(holders, a.holder)
				continue
			}
			full = full && errors.Is(a.err, ErrFull)
			if errors.Is(a.err, ErrFull) {
				g.store.fullServers.add(a.node)
			}
			complaints = append(complaints, fmt.Sprintf("%s: %v", g.placement.Name(a.node), a.err))
			g.sendToNext(ctx)
		case <-slow.C: // those that have not answered may yet; meanwhile as many others are asked
			for range needed - len(holders) {
				g.sendToNext(ctx)
			}
			slow.Reset(g.store.slowAfter)
			if len(g.targets)+len(g.skipped) == 0 {
				slow.Stop()
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if len(holders) < needed && full && len(complaints) > 0 {
		return holders, errkind.DiskFull.Errorf("%w: %w", ErrTooFewCopies, &remoteError{strings.Join(complaints, "; "), ErrFull})
	}
	if len(holders) < needed {
		return holders, fmt.Errorf("%w: %d of %d have it: %s", ErrTooFewCopies, len(holders), needed, strings.Join(complaints, "; "))
	}
	return holders, nil
}

// sendToNext sends the group to one more server, if there is one: one that is late or silent only where there is no other.
func (g *smallGroup) sendToNext(ctx context.Context) {
	for ; len(g.targets) > 0; g.targets = g.targets[1:] {
		id := g.targets[0]
		if !g.store.checkSilent(g.placement, id) {
			if end, ok := g.store.slowServers.beginSend(id, g.store.slowAfter, false); ok {
				g.targets = g.targets[1:]
				g.sendTo(ctx, id, end)
				return
			}
		}
		g.skipped = append(g.skipped, id)
	}
	if len(g.skipped) > 0 {
		id := g.skipped[0]
		g.skipped = g.skipped[1:]
		end, _ := g.store.slowServers.beginSend(id, g.store.slowAfter, true)
		g.sendTo(ctx, id, end)
	}
}

func (g *smallGroup) sendTo(ctx context.Context, id state.ID, end func(error)) {
	g.inFlight++
	go func() {
		n, err := g.store.callUnlessSilent(ctx, g.placement, id, func(ctx context.Context) (state.Holder, error) {
			return g.store.putMessages(ctx, g.placement, id, g.head, g.small)
		})
		end(err)
		g.answers <- groupAnswer{id, n, err}
	}()
}

// putMessages stores a group on a server, in as many messages as it takes: all on that server, in one start of it.
func (p *ReplicatedStore) putMessages(ctx context.Context, v *Placement, id state.ID, h WriteHeader, small []SmallBlock) (state.Holder, error) {
	var holder state.Holder
	for first := true; len(small) > 0; first = false {
		n, size := 0, 0
		for n < len(small) && (n == 0 || size+len(small[n].Data) <= maxMessageBytes) {
			size += len(small[n].Data) + 64
			n++
		}
		who, err := p.putSmall(ctx, v, id, h, small[:n])
		switch {
		case err != nil:
			return state.Holder{}, err
		case !first && who != holder: // its disk may be another, without what came before
			return state.Holder{}, errors.New("it was started anew meanwhile")
		}
		holder, small = who, small[n:]
	}
	return holder, nil
}
