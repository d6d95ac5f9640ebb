package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// weakBlock is an under-replicated block.
type weakBlock struct {
	block     int        // index into ringRangeCheck.blocks
	whole     []state.ID // servers with an intact replica
	needed    int
	repairErr error // error from a failed repair
}

// lacksCopies reports whether the block is still under-replicated.
func (u *weakBlock) lacksCopies() bool { return len(u.whole) < u.needed }

// reportAndRepair returns the problems found, after repairing them if requested.
func (p *ringRangeCheck) reportAndRepair(ctx context.Context) ([]*api.FileFault, error) {
	list := p.weakBlocks()
	list, err := p.recheck(ctx, list)
	if err != nil {
		return nil, err
	}
	before := map[int]int{}
	for _, u := range list {
		before[u.block] = len(u.whole)
	}
	if p.repair {
		p.repairBlocks(ctx, list)
	}
	lacking := map[int]bool{}
	for _, u := range list {
		lacking[u.block] = u.lacksCopies()
	}
	bad, err := p.damageStillNamed(ctx)
	if err != nil {
		return nil, err
	}
	var faults []*api.FileFault
	for _, d := range bad {
		b := p.blocks[d.block]
		faults = append(faults, &api.FileFault{
			File: p.names[b.file], Block: b.ID[:], Node: d.node.Name, Path: d.fault.GetPath(),
			Offset: d.fault.GetOffset(), Reason: d.fault.GetReason(),
			Repaired: !lacking[d.block],
		})
	}
	faults = append(faults, p.faultsOf(list, before)...)
	slices.SortStableFunc(faults, func(a, b *api.FileFault) int { return cmp.Compare(a.GetFile(), b.GetFile()) })
	return faults, ctx.Err()
}

// damageStillNamed returns the damaged replicas whose blocks are still referenced by a file.
func (p *ringRangeCheck) damageStillNamed(ctx context.Context) ([]damagedCopy, error) {
	if len(p.bad) == 0 {
		return nil, nil
	}
	st, err := p.s.latestState(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(p.bad, func(a, b damagedCopy) int { return cmp.Compare(a.block, b.block) })
	ids := make([]namespace.Block, 0, len(p.bad))
	for _, d := range p.bad {
		ids = append(ids, p.blocks[d.block].Block)
	}
	ids = slices.CompactFunc(ids, func(a, b namespace.Block) bool { return a.ID == b.ID })
	named := findFiles(st.Files(), ids)
	return slices.DeleteFunc(p.bad, func(d damagedCopy) bool {
		i, _ := slices.BinarySearchFunc(ids, p.blocks[d.block].ID, compareBlock)
		return named[i].name == ""
	}), nil
}

// weakBlocks returns the blocks for which the servers reported too few intact replicas.
func (p *ringRangeCheck) weakBlocks() []*weakBlock {
	var list []*weakBlock
	needed := p.view.RequiredCopies()
	for k := range p.blocks {
		count := 0
		for i, n := range p.nodes {
			if p.isWhole(k, i) && p.silent[n.ID] == "" {
				count++
			}
		}
		if count < needed {
			list = append(list, &weakBlock{block: k})
		}
	}
	return list
}

// These constants set how many times a block that appears under-replicated is rechecked, and the
// delay between the checks. The first check can miss a replica that is moving between servers.
const (
	recheckTries = 3
	recheckPause = time.Second
)

// recheck returns the blocks that are still referenced and still under-replicated.
func (p *ringRangeCheck) recheck(ctx context.Context, list []*weakBlock) ([]*weakBlock, error) {
	for look := range recheckTries {
		if len(list) == 0 {
			return nil, nil
		}
		if look > 0 {
			select {
			case <-time.After(recheckPause):
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		st, err := p.s.latestState(ctx)
		if err != nil {
			return nil, err
		}
		if list = p.stillNamed(st, list); len(list) > 0 {
			p.countCopies(ctx, st, list)
		}
		list = slices.DeleteFunc(list, func(u *weakBlock) bool { return !u.lacksCopies() })
	}
	return list, ctx.Err()
}

func (p *ringRangeCheck) stillNamed(st *state.State, list []*weakBlock) []*weakBlock {
	ids := make([]namespace.Block, len(list))
	for i, u := range list {
		ids[i] = p.blocks[u.block].Block
	}
	var left []*weakBlock
	for i, at := range findFiles(st.Files(), ids) {
		if at.name == "" {
			continue
		}
		u := list[i]
		if k := p.blocks[u.block].file; p.names[k] != at.name { // the file was renamed
			p.names = append(p.names, at.name)
			p.blocks[u.block].file = len(p.names) - 1
		}
		left = append(left, u)
	}
	return left
}

// countCopies queries all servers for intact replicas. Replicas that were already verified during
// the check are not read again.
func (p *ringRangeCheck) countCopies(ctx context.Context, st *state.State, list []*weakBlock) {
	view := p.s.blocks.PlacementOf(st)
	for _, u := range list {
		u.whole, u.needed = nil, view.RequiredCopies()
	}
	var mu sync.Mutex
	forEachServer(reachableServers(st), func(_ int, n *state.Node) {
		if p.silent[n.ID] != "" {
			return
		}
		i := slices.IndexFunc(p.nodes, func(m *state.Node) bool { return m.ID == n.ID })
		var known, fresh []*weakBlock
		for some := range slices.Chunk(list, blocksPerQuery) {
			for _, u := range p.heldBy(ctx, view, n.ID, some, false) {
				if i >= 0 && p.isWhole(u.block, i) {
					known = append(known, u)
				} else {
					fresh = append(fresh, u)
				}
			}
		}
		for some := range slices.Chunk(fresh, 16) { // use small batches, because each block may be 64 MB
			known = append(known, p.heldBy(ctx, view, n.ID, some, true)...)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, u := range known {
			u.whole = append(u.whole, n.ID)
		}
	})
}

// heldBy returns the subset of the given blocks that a server has, or nil if the server does not
// respond.
func (p *ringRangeCheck) heldBy(
	ctx context.Context, v *blocks.Placement, id state.ID, list []*weakBlock, read bool,
) []*weakBlock {
	ask := make([]namespace.Block, len(list))
	for i, u := range list {
		ask[i] = p.blocks[u.block].Block
	}
	limit := askTimeout
	if read {
		limit = checkSilenceLimit
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answer, err := p.s.blocks.QueryBlocks(ctx, v, id, ask, read)
	if err != nil {
		return nil
	}
	var has []*weakBlock
	for i, ok := range answer {
		if ok {
			has = append(has, list[i])
		}
	}
	return has
}

// faultsOf describes the under-replicated blocks, grouped by file and problem.
func (p *ringRangeCheck) faultsOf(list []*weakBlock, copiesBefore map[int]int) []*api.FileFault {
	type kind struct {
		file        int
		had, needed int
		repaired    bool
		complaint   string
	}
	blocksOf := map[kind][]int{}
	var order []kind
	for _, u := range list {
		k := kind{
			file: p.blocks[u.block].file, had: copiesBefore[u.block], needed: u.needed, repaired: !u.lacksCopies(),
		}
		if u.repairErr != nil {
			k.complaint = u.repairErr.Error()
		}
		if blocksOf[k] == nil {
			order = append(order, k)
		}
		blocksOf[k] = append(blocksOf[k], u.block)
	}
	var faults []*api.FileFault
	for _, k := range order {
		blocks := blocksOf[k]
		f := &api.FileFault{File: p.names[k.file], Repaired: k.repaired}
		what := "it has"
		if len(blocks) == 1 {
			id := p.blocks[blocks[0]].ID
			f.Block = id[:]
		} else {
			what = fmt.Sprintf("%d blocks have", len(blocks))
		}
		switch {
		case k.had > 0:
			f.Reason = fmt.Sprintf("%s %d intact replicas out of %d", what, k.had, k.needed)
			if k.had == 1 {
				f.Reason = fmt.Sprintf("%s 1 intact replica out of %d", what, k.needed)
			}
		case len(p.silent) > 0 || p.hasDownServers():
			f.Reason = what + " no intact replica on any responding server"
		default:
			f.Reason = what + " no intact replica left"
		}
		if k.complaint != "" {
			f.Reason += "; " + k.complaint
		}
		faults = append(faults, f)
	}
	return faults
}

// hasDownServers reports whether any server is marked down and may still come back.
func (p *ringRangeCheck) hasDownServers() bool {
	for n := range p.state.Nodes() {
		if n.Status == state.Down {
			return true
		}
	}
	return false
}

// Limits for repairs.
const (
	parallelRepairs = 4
	repairTimeout   = 64 * time.Second // per block; enough for 64 MB at 1 MB/s
)

// repairBlocks asks servers to fetch the missing replicas, trying the owners first and then their
// substitutes.
func (p *ringRangeCheck) repairBlocks(ctx context.Context, list []*weakBlock) {
	queue := make(chan *weakBlock)
	var work sync.WaitGroup
	for range min(parallelRepairs, len(list)) {
		work.Go(func() {
			for u := range queue {
				p.repairBlock(ctx, u)
			}
		})
	}
	for _, u := range list {
		queue <- u
	}
	close(queue)
	work.Wait()
}

func (p *ringRangeCheck) repairBlock(ctx context.Context, u *weakBlock) {
	if len(u.whole) == 0 {
		return
	}
	b := p.blocks[u.block].Block
	v := p.s.blocks.Placement()
	req := &api.FetchRequest{Head: &api.PutHead{Epoch: v.Epoch()}, Block: blocks.EncodeBlock(b)}
	for _, id := range u.whole {
		req.From = append(req.From, id[:])
	}
	for target := range v.WriteTargets(placement.Position(b.ID)) {
		id := state.ID(target)
		if !u.lacksCopies() || ctx.Err() != nil {
			return
		}
		if slices.Contains(u.whole, id) {
			continue
		}
		store, err := p.s.blocksClient(v, id)
		if err == nil {
			limited, cancel := context.WithTimeout(ctx, repairTimeout)
			_, err = store.Fetch(limited, req)
			cancel()
		}
		if err == nil {
			err = p.verifyCopy(ctx, v, id, b)
		}
		if err != nil {
			u.repairErr = fmt.Errorf("%s: %s", v.Name(id), status.Convert(err).Message())
			continue
		}
		u.whole = append(u.whole, id)
	}
}

// verifyCopy asks a server to read its new replica back from disk.
func (p *ringRangeCheck) verifyCopy(ctx context.Context, v *blocks.Placement, id state.ID, b namespace.Block) error {
	ctx, cancel := context.WithTimeout(ctx, checkSilenceLimit)
	defer cancel()
	has, err := p.s.blocks.QueryBlocks(ctx, v, id, []namespace.Block{b}, true)
	if err == nil && !has[0] {
		err = errors.New("the server cannot read the replica that it has just stored")
	}
	return err
}
