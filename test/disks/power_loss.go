package disks

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
)

// Restart stops the disk's process, if it is still running, and returns the disk as the next
// process would find it. The new disk has no hook, capacity limit or locks.
//
// If keepUnsynced is true, Restart simulates a killed process: all changes are visible, but
// unsynced changes are still not durable. Otherwise, it simulates a power failure. With seed 0, all
// unsynced changes are lost. Any other seed randomly decides whether each unsynced page, size
// change and directory change is lost.
func (d *Disk) Restart(keepUnsynced bool, seed uint64) *Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped = true
	next := New()
	if keepUnsynced {
		d.copyTo(next)
	} else {
		d.copyDurableTo(next, seed)
	}
	counted := map[*inode]bool{}
	for _, node := range next.now {
		if node != nil {
			node.links++
			if !counted[node] {
				counted[node] = true
				next.used += int64(len(node.data))
			}
		}
	}
	return next
}

// copyTo copies the complete state of d to the restarted disk, including unsynced changes.
func (d *Disk) copyTo(next *Disk) {
	clones := map[*inode]*inode{}
	clone := func(t tree) tree {
		out := tree{}
		for name, node := range t {
			if node != nil && clones[node] == nil {
				old := map[int64][][]byte{} // the versions are immutable and can be shared
				for p, versions := range node.old {
					old[p] = slices.Clone(versions)
				}
				clones[node] = &inode{
					data: bytes.Clone(node.data), synced: node.synced, sizes: slices.Clone(node.sizes), old: old,
					failed: maps.Clone(node.failed),
				}
			}
			out[name] = clones[node]
		}
		return out
	}
	next.now, next.durable = clone(d.now), clone(d.durable)
	for _, c := range d.pending {
		next.pending = append(next.pending, change{dir: c.dir, set: clone(c.set), gone: c.gone})
	}
}

// copyDurableTo copies the contents that survive a power failure to the restarted disk.
func (d *Disk) copyDurableTo(next *Disk, seed uint64) {
	names := maps.Clone(d.durable)
	rnd := rand.New(rand.NewPCG(seed, 0))
	for _, c := range d.pending {
		if seed != 0 && rnd.IntN(2) == 0 {
			c.to(names)
		}
	}
	clones := map[*inode]*inode{}
	for i, name := range slices.Sorted(maps.Keys(names)) {
		node := names[name]
		if node != nil && clones[node] == nil {
			clones[node] = node.afterPowerLoss(rand.New(rand.NewPCG(seed, uint64(i)+1)), seed != 0)
		}
		next.now[name] = clones[node]
	}
	for name := range next.now { // losing a directory also loses its files
		for dir := name; dir != ""; {
			dir = dirOf(dir)
			if _, ok := next.now[dir]; !ok {
				delete(next.now, name)
				break
			}
		}
	}
	next.durable = maps.Clone(next.now)
}

// afterPowerLoss returns the file as it is found after a power failure. If keepUnsynced is false,
// all unsynced data is lost. Otherwise, the file's size and each page or sector can revert to any
// state that they have had since the last sync. The result is fully synced.
func (n *inode) afterPowerLoss(rnd *rand.Rand, keepUnsynced bool) *inode {
	size := n.synced
	if keepUnsynced && rnd.IntN(2) == 0 {
		size = int64(len(n.data))
	} else if keepUnsynced && len(n.sizes) > 0 && rnd.IntN(2) == 0 {
		size = n.sizes[rnd.IntN(len(n.sizes))]
	}
	data := bytes.Clone(n.data)
	data = append(data, make([]byte, max(0, size-int64(len(data))))...)[:size]
	for _, p := range slices.Sorted(maps.Keys(n.old)) {
		torn := keepUnsynced && rnd.IntN(4) == 0
		pick := n.pageAfterPowerLoss(rnd, p, keepUnsynced)
		for at := p * page; at < min(p*page+page, size); at += sector {
			if torn {
				pick = n.pageAfterPowerLoss(rnd, p, keepUnsynced)
			}
			lost := data[at:min(at+sector, size)]
			clear(lost)
			if from := int(at - p*page); from < len(pick) {
				copy(lost, pick[from:])
			}
		}
	}
	left := newInode()
	left.data, left.synced = data, int64(len(data))
	return left
}

// pageAfterPowerLoss returns the contents of page p after a power failure.
func (n *inode) pageAfterPowerLoss(rnd *rand.Rand, p int64, keepUnsynced bool) []byte {
	now := n.data[min(p*page, int64(len(n.data))):min(p*page+page, int64(len(n.data)))]
	switch {
	case !keepUnsynced:
		return n.old[p][0]
	case rnd.IntN(2) == 0:
		return now
	}
	return n.old[p][rnd.IntN(len(n.old[p]))]
}
