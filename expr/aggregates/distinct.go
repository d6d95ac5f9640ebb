package aggregates

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// A distinctAccumulator removes duplicate rows within each group and passes the rest to another
// accumulator. Rows are compared by their arguments only, ignoring sort keys.
type distinctAccumulator struct {
	call   *Call
	inner  Accumulator
	mem    memory.Allocator
	n      int
	first  map[uint64]int32 // maps the hash of a group and its arguments to an index into the rows slice
	rows   []distinctRow
	chunks [][]arrow.Array // all input columns of the distinct rows

	// indexed reports whether the hash index is up to date. Rows from merged states are already
	// distinct, so indexing them is deferred until many new rows must be compared with them.
	indexed bool
	groups  uint32 // groups with this index or higher have no rows
	scans   int    // number of full scans performed instead of index lookups
}

// mostScans is the number of full scans after which it is cheaper to build the index than to scan
// again.
const mostScans = 4

// A distinctRow locates a row that was passed to the inner accumulator. Its next field is the next
// row with the same hash, or -1.
type distinctRow struct {
	group uint32
	chunk int32
	row   int32
	next  int32
}

func newDistinct(c *Call, inner Accumulator, mem memory.Allocator) *distinctAccumulator {
	return &distinctAccumulator{call: c, inner: inner, mem: mem, first: map[uint64]int32{}, indexed: true}
}

func (d *distinctAccumulator) Resize(n int) {
	d.n = max(d.n, n)
	d.inner.Resize(n)
}

func (d *distinctAccumulator) Update(groups []uint32, args []arrow.Array) error {
	if err := checkInputs(d.call, args); err != nil {
		return err
	}
	keys := args[:len(d.call.Args)]
	hashes := hashRows(len(groups), func(i int) uint32 { return groups[i] }, keys)
	var fresh []int32
	if !d.indexed && d.scans < mostScans && len(groups) < len(d.rows)/mostScans {
		fresh = d.newRowsUnindexed(groups, hashes, keys)
	} else {
		d.index()
		fresh = d.newRows(groups, hashes, keys)
	}
	if len(fresh) == 0 {
		return nil
	}
	return d.addNewRows(groups, args, fresh)
}

// hashRows hashes the groups and keys of rows.
func hashRows(rows int, group func(i int) uint32, keys []arrow.Array) []uint64 {
	hashes := make([]uint64, rows)
	for i := range hashes {
		hashes[i] = vec.HashInt(int64(group(i)))
	}
	for _, k := range keys {
		vec.Hash(k, hashes, true)
	}
	return hashes
}

// addNewRows stores the new rows and passes them to the inner accumulator.
func (d *distinctAccumulator) addNewRows(groups []uint32, args []arrow.Array, newRows []int32) error {
	chunk, err := takeCompact(d.mem, args, newRows)
	if err != nil {
		return err
	}
	d.chunks = append(d.chunks, chunk)
	of := make([]uint32, len(newRows))
	for i, r := range newRows {
		of[i] = groups[r]
		d.groups = max(d.groups, of[i]+1)
	}
	if err := d.inner.Update(of, chunk); err != nil {
		return err
	}
	if len(d.chunks) > maxChunks {
		return d.mergeChunks()
	}
	return nil
}

// index adds all rows to the hash index d.first.
func (d *distinctAccumulator) index() {
	if d.indexed {
		return
	}
	d.indexed = true
	d.eachChunk(func(from int, hashes []uint64, _ []arrow.Array) {
		for i, hash := range hashes {
			head, ok := d.first[hash]
			if !ok {
				head = -1
			}
			d.rows[from+i].next, d.first[hash] = head, int32(from+i)
		}
	})
}

// eachChunk calls f with the row hashes of each chunk. It also passes the index of the chunk's
// first row in d.rows.
func (d *distinctAccumulator) eachChunk(f func(from int, hashes []uint64, keys []arrow.Array)) {
	from := 0
	for _, chunk := range d.chunks {
		keys := chunk[:len(d.call.Args)]
		n := chunk[0].Len()
		f(from, hashRows(n, func(i int) uint32 { return d.rows[from+i].group }, keys), keys)
		from += n
	}
}

// newRowsUnindexed is like newRows but avoids indexing a large number of stored rows for a small
// batch. It indexes the batch instead and scans the stored rows.
func (d *distinctAccumulator) newRowsUnindexed(groups []uint32, hashes []uint64, keys []arrow.Array) (newRows []int32) {
	d.scans++
	same := sameRow(keys, keys)
	news, known := map[uint64][]int32{}, make([]bool, len(groups))
	for i, g := range groups {
		known[i] = slices.ContainsFunc(news[hashes[i]], func(j int32) bool { return groups[j] == g && same(i, int(j)) })
		if !known[i] {
			news[hashes[i]] = append(news[hashes[i]], int32(i))
		}
	}
	d.eachChunk(func(from int, old []uint64, others []arrow.Array) {
		same := sameRow(keys, others)
		for j, hash := range old {
			for _, i := range news[hash] {
				known[i] = known[i] || groups[i] == d.rows[from+j].group && same(int(i), j)
			}
		}
	})
	for i := range groups {
		if !known[i] {
			d.rows = append(d.rows, distinctRow{
				group: groups[i], chunk: int32(len(d.chunks)), row: int32(len(newRows)), next: -1,
			})
			newRows = append(newRows, int32(i))
		}
	}
	return newRows
}

// newRows returns the rows of the batch that have not been seen and adds them to the index. The
// caller must store them, in this order, as the next chunk.
func (d *distinctAccumulator) newRows(groups []uint32, hashes []uint64, keys []arrow.Array) []int32 {
	compare := make([]func(i, j int) bool, len(d.chunks)+1) // one comparator per chunk, plus one for the batch itself
	var fresh []int32
	for i, g := range groups {
		head, ok := d.first[hashes[i]]
		if !ok {
			head = -1
		}
		at := head
		for ; at >= 0; at = d.rows[at].next {
			r := d.rows[at]
			if r.group != g {
				continue
			}
			if compare[r.chunk] == nil {
				other := keys
				if int(r.chunk) < len(d.chunks) {
					other = d.chunks[r.chunk]
				}
				compare[r.chunk] = sameRow(keys, other)
			}
			j := int(r.row)
			if int(r.chunk) == len(d.chunks) {
				j = int(fresh[j])
			}
			if compare[r.chunk](i, j) {
				break
			}
		}
		if at < 0 {
			d.first[hashes[i]] = int32(len(d.rows))
			d.rows = append(d.rows, distinctRow{
				group: g, chunk: int32(len(d.chunks)), row: int32(len(fresh)), next: head,
			})
			fresh = append(fresh, int32(i))
		}
	}
	return fresh
}

func sameRow(a, b []arrow.Array) func(i, j int) bool {
	fs := make([]func(i, j int) int, len(a))
	for k := range a {
		fs[k] = vec.Comparer(a[k], b[k])
	}
	return func(i, j int) bool {
		for _, f := range fs {
			if f(i, j) != 0 {
				return false
			}
		}
		return true
	}
}

// mergeChunks concatenates all chunks into one, which limits the number of comparators.
func (d *distinctAccumulator) mergeChunks() error {
	all := make([]arrow.Array, 0, len(d.chunks[0]))
	for k := range d.chunks[0] {
		a, err := d.column(k)
		if err != nil {
			vec.ReleaseAll(all)
			return err
		}
		all = append(all, a)
	}
	for i := range d.rows {
		d.rows[i].chunk, d.rows[i].row = 0, int32(i) // d.rows is in chunk order
	}
	d.drop()
	d.chunks = [][]arrow.Array{all}
	return nil
}

func (d *distinctAccumulator) column(k int) (arrow.Array, error) {
	if len(d.chunks) == 0 {
		return vec.FromLiteral(d.mem, nil, d.call.Inputs[k], 0)
	}
	parts := make([]arrow.Array, len(d.chunks))
	for i, c := range d.chunks {
		parts[i] = c[k]
	}
	return vec.Concat(d.mem, parts)
}

func (d *distinctAccumulator) drop() {
	for _, c := range d.chunks {
		vec.ReleaseAll(c)
	}
	d.chunks = nil
}

func (d *distinctAccumulator) Merge(groups []uint32, state []arrow.Array) error {
	cols, of, err := unpackRows(groups, state, len(d.call.Inputs))
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(cols)
	if d.indexed && len(d.rows) > 0 || !d.firstStates(groups) {
		return d.Update(of, cols)
	}
	if err := checkInputs(d.call, cols); err != nil || len(of) == 0 {
		return err
	}
	all := make([]int32, len(of))
	for i, g := range of {
		all[i] = int32(i)
		d.rows = append(d.rows, distinctRow{group: g, chunk: int32(len(d.chunks)), row: int32(i), next: -1})
	}
	d.indexed = false
	return d.addNewRows(of, cols, all)
}

// firstStates reports whether the states can be stored without checking for duplicates. That is the
// case if their group numbers are strictly increasing and none of those groups has rows yet.
func (d *distinctAccumulator) firstStates(groups []uint32) bool {
	next := d.groups
	for _, g := range groups {
		if g < next {
			return false
		}
		next = g + 1
	}
	return true
}

func (d *distinctAccumulator) State() ([]arrow.Array, error) {
	all := &groupedRows{mem: d.mem, bounds: make([]int32, d.n+1), order: make([]int32, len(d.rows))}
	defer all.release()
	for k := range d.call.Inputs {
		a, err := d.column(k)
		if err != nil {
			return nil, err
		}
		all.cols = append(all.cols, a)
	}
	for _, r := range d.rows {
		all.bounds[r.group+1]++
	}
	for g := range d.n {
		all.bounds[g+1] += all.bounds[g]
	}
	next := append([]int32(nil), all.bounds...)
	for i, r := range d.rows {
		all.order[next[r.group]] = int32(i)
		next[r.group]++
	}
	list, err := rowLists(d.call, all)
	if err != nil {
		return nil, err
	}
	return []arrow.Array{list}, nil
}

func (d *distinctAccumulator) Result() (arrow.Array, error) { return d.inner.Result() }

func (d *distinctAccumulator) Bytes() int64 {
	n := d.inner.Bytes() + int64(cap(d.rows))*16 + int64(len(d.first))*24
	for _, c := range d.chunks {
		for _, a := range c {
			n += vec.Bytes(a)
		}
	}
	return n
}

func (d *distinctAccumulator) Release() {
	d.drop()
	d.inner.Release()
	d.first, d.rows = nil, nil
}
