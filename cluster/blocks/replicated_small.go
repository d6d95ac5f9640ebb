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

// maxMessageBytes limits the total size of the small blocks in one message.
const maxMessageBytes = 1 << 20

// PutSmall stores small blocks as a group at one random ring position, so that each server can
// write and sync them together. It returns the blocks in the same order as data, and the servers
// that store them. If too few servers store them, the error matches ErrTooFewCopies. PutSmall does
// not retain data.
func (p *ReplicatedStore) PutSmall(
	ctx context.Context, h WriteHeader, data [][]byte,
) ([]namespace.Block, []state.Holder, error) {
	pos := placement.Position(block.NewID())
	small := make([]SmallBlock, len(data))
	blocks := make([]namespace.Block, len(data))
	copied := slices.Concat(data...) // sends to slow servers may outlive this call
	for i, d := range data {
		d, copied = copied[:len(d):len(d)], copied[len(d):]
		id := block.NewID()
		binary.BigEndian.PutUint64(id[:8], pos)
		blocks[i] = namespace.Block{ID: id, Length: uint32(len(d)), CRC: checksum(d)}
		small[i] = SmallBlock{Block: blocks[i], Data: d}
	}
	before := p.log.State()
	holders, err := p.putGroup(ctx, h, pos, small)
	for began := time.Now(); err != nil &&
		p.waitForChange(ctx, before, began.Add(p.membershipWait(err, len(holders)))); {
		before = p.log.State()
		holders, err = p.putGroup(ctx, h, pos, small) // servers that already have the blocks write nothing
	}
	if err != nil {
		return nil, nil, err
	}
	return blocks, holders, err
}

// smallGroup is a group of small blocks being sent to their servers. It is not safe for concurrent
// use.
type smallGroup struct {
	store     *ReplicatedStore
	placement *Placement
	head      WriteHeader
	small     []SmallBlock
	targets   []state.ID       // servers not tried yet
	skipped   []state.ID       // servers skipped as slow or unresponsive
	inFlight  int              // number of requests awaiting a response
	answers   chan groupAnswer // buffered to hold every response
}

// groupAnswer is a server's response to the write of a group.
type groupAnswer struct {
	node   state.ID
	holder state.Holder
	err    error
}

// slowGroupFactor limits how long slow servers may keep writing a group of blocks after the group
// has enough replicas. The limit is slowGroupFactor times ReplicatedConfig.SlowAfter. The writes
// are not canceled immediately because a slightly late replica is still useful.
const slowGroupFactor = 4

// putGroup sends a group of small blocks to its owners. If an owner fails or is slow, another
// server takes its place.
func (p *ReplicatedStore) putGroup(
	ctx context.Context, h WriteHeader, pos uint64, small []SmallBlock,
) ([]state.Holder, error) {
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
		// ctx may be long-lived, so cancel writes to hung servers after a timeout
		time.AfterFunc(slowGroupFactor*p.slowAfter, cancel)
	}
	return holders, err
}

// storeReplicas stores the group on the required number of servers. Additional writes may still be
// in progress when it returns. If the error matches ErrTooFewCopies, it still returns the servers
// that stored the group.
func (g *smallGroup) storeReplicas(ctx context.Context) ([]state.Holder, error) {
	needed := g.placement.RequiredCopies()
	for range needed {
		g.sendToNext(ctx)
	}
	slow := time.NewTimer(g.store.slowAfter)
	defer slow.Stop()
	var holders []state.Holder
	var complaints []string
	full := true // true as long as every failure is an out-of-space error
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
		case <-slow.C: // keep waiting for the slow servers, but also try one substitute for each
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
		return holders, errkind.DiskFull.Errorf("%w: %w",
			ErrTooFewCopies, &remoteError{strings.Join(complaints, "; "), ErrFull})
	}
	if len(holders) < needed {
		return holders, fmt.Errorf("%w: stored %d of %d replicas: %s",
			ErrTooFewCopies, len(holders), needed, strings.Join(complaints, "; "))
	}
	return holders, nil
}

// sendToNext sends the group to one more server, if any is left. Slow and unresponsive servers are
// a last resort.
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

// putMessages stores a group on one server, using as many messages as necessary. All messages must
// reach the same incarnation of that server.
func (p *ReplicatedStore) putMessages(
	ctx context.Context, v *Placement, id state.ID, h WriteHeader, small []SmallBlock,
) (state.Holder, error) {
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
		case !first && who != holder: // a restarted server may have lost the earlier blocks
			return state.Holder{}, errors.New("the server restarted during the write")
		}
		holder, small = who, small[n:]
	}
	return holder, nil
}
