package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/expr/vec"
)

// readRows reads n rows of a top-level leaf, that is, a leaf that is not inside a LIST or STRUCT.
func (c *chunk) readRows(n int) error {
	if err := c.skipDeferred(); err != nil {
		return err
	}
	for done := 0; done < n; {
		if err := c.begin(); err != nil {
			return err
		}
		if err := c.load(); err != nil {
			return err
		}
		k := min(n-done, c.pageLeft)
		mask, valid, err := c.rowsWithValue(k)
		if err != nil {
			return err
		}
		if err := c.col.read(k, mask, valid); err != nil {
			return shiftRow(err, done)
		}
		c.pageLeft -= k
		done += k
	}
	return nil
}

// readSelected consumes the next n rows and reads only the rows in the given list, which must be in
// ascending order. The row number in a *valueError is an index into that list.
func (c *chunk) readSelected(n int, rows []int32) error {
	at := 0 // the next row of the chunk, relative to the first of the n rows
	for done := 0; done < len(rows); {
		c.deferred += int(rows[done]) - at
		at = int(rows[done])
		if err := c.skipDeferred(); err != nil {
			return err
		}
		if err := c.begin(); err != nil {
			return err
		}
		if err := c.load(); err != nil {
			return err
		}
		inPage, _ := slices.BinarySearch(rows, int32(min(n, at+c.pageLeft)))
		k := int(rows[inPage-1]) + 1 - at
		if err := c.readFromPage(k, rows[done:inPage], int32(at)); err != nil {
			return shiftRow(err, done)
		}
		c.pageLeft -= k
		at, done = at+k, inPage
	}
	c.deferred += n - at
	return nil
}

// readFromPage consumes k rows of the current page, starting at the given row number. It reads only
// the rows in the given list.
func (c *chunk) readFromPage(k int, rows []int32, first int32) error {
	mask, valid, err := c.rowsWithValue(k)
	if err != nil {
		return err
	}
	picks := vec.Scratch(c.picks.At, len(rows))
	if valid == k {
		for i, row := range rows {
			picks[i] = row - first
		}
		c.picks.At, c.picks.Of = picks, k
		return c.col.readPicked(len(rows), nil, &c.picks)
	}
	c.pickedMask = vec.Scratch(c.pickedMask, len(rows))
	found, counted, before := 0, 0, 0 // the variable named before is the number of values in mask[:counted]
	for i, row := range rows {
		at := int(row - first)
		for ; counted+8 <= at; counted += 8 {
			before += bits.OnesCount64(binary.LittleEndian.Uint64(mask[counted:]))
		}
		rest := binary.LittleEndian.Uint64(mask[counted:counted+8]) & (1<<(8*(at-counted)) - 1)
		picks[found], c.pickedMask[i] = int32(before+bits.OnesCount64(rest)), mask[at]
		found += int(mask[at])
	}
	if c.picks.At, c.picks.Of = picks[:found], valid; found > 0 {
		return c.col.readPicked(len(rows), c.pickedMask, &c.picks)
	}
	if err := c.col.skip(valid); err != nil {
		return err
	}
	return c.col.read(len(rows), c.pickedMask, 0)
}

// skipDeferred performs the skips that were deferred.
func (c *chunk) skipDeferred() error {
	n := c.deferred
	c.deferred = 0
	return c.skipFlat(n)
}

// shiftRow adds an offset to the row number in a *valueError.
func shiftRow(err error, rows int) error {
	if m, ok := errors.AsType[*valueError](err); ok {
		m.row += rows
	}
	return err
}

// rowsWithValue returns the validity mask of the next k rows and the number of non-NULL rows.
func (c *chunk) rowsWithValue(k int) (mask []uint8, valid int, err error) {
	most := c.leaf.maxDef
	if most == 0 {
		return nil, k, nil
	}
	v, run, err := c.defs.Run()
	if err != nil {
		return nil, 0, err
	}
	if run >= k && v == uint32(most) {
		return nil, k, c.defs.Skip(k)
	}
	c.mask = vec.Scratch(c.mask, k+encoding.Padding)
	valid, err = encoding.DecodeMask(&c.defs, c.mask[:k]) // a flat column has only the levels 0 and 1
	return c.mask[:k], valid, err
}

// skipFlat skips n rows. Whole pages are skipped without being decompressed.
func (c *chunk) skipFlat(n int) error {
	for n > 0 {
		if err := c.begin(); err != nil {
			return err
		}
		k := min(n, c.pageLeft)
		if !c.loaded && k == c.pageLeft {
			c.pos += int64(c.page.Compressed)
		} else {
			if err := c.load(); err != nil {
				return err
			}
			valid, err := k, error(nil)
			if c.leaf.maxDef > 0 {
				valid, err = encoding.CountOnes(&c.defs, k)
			}
			if err != nil {
				return err
			}
			if err := c.col.skip(valid); err != nil {
				return err
			}
		}
		c.pageLeft -= k
		n -= k
	}
	return nil
}

// levels holds the repetition and definition levels of a nested leaf for one batch.
type levels struct {
	defs, reps []uint8 // levels of the current batch
	block      int     // number of unconsumed levels at the end of the ahead and aheadRep buffers
	ahead      []uint8 // decoded definition levels
	aheadRep   []uint8 // decoded repetition levels
	mask       []uint8
	started    bool
}

const (
	levelBlock = 1024
	// maxSlots is the maximum number of values of one leaf in a batch, regardless of the number of
	// rows.
	maxSlots = 16 << 20
)

// readNestedRows reads the levels and values of n rows of a leaf inside a LIST or STRUCT. If the
// argument named skip is true, the values are discarded.
func (c *chunk) readNestedRows(n int, skip bool) error {
	lv := &c.nested
	lv.defs, lv.reps = lv.defs[:0], lv.reps[:0]
	rows, slots := 0, 0
	for {
		if lv.block == 0 {
			if c.pageLeft == 0 && c.left == 0 {
				break
			}
			if err := c.decodeLevels(); err != nil {
				return err
			}
		}
		from := len(lv.ahead) - lv.block
		to := from
		for to < len(lv.ahead) {
			if lv.aheadRep[to] == 0 {
				if rows == n {
					break
				}
				rows++
			}
			to++
		}
		if !lv.started {
			lv.started = true
			if lv.aheadRep[from] != 0 {
				return errors.New("the first value has a nonzero repetition level")
			}
		}
		lv.defs = append(lv.defs, lv.ahead[from:to]...)
		lv.reps = append(lv.reps, lv.aheadRep[from:to]...)
		lv.block -= to - from
		if len(lv.defs) > maxSlots {
			return fmt.Errorf("a batch of rows has more than %d elements", maxSlots)
		}
		k, err := c.readSlots(lv.ahead[from:to], skip)
		if err != nil {
			return shiftRow(err, slots)
		}
		slots += k
		if rows == n && lv.block > 0 {
			break
		}
	}
	if rows < n {
		return encoding.ErrEnd
	}
	return nil
}

// decodeLevels decodes the next block of levels. A block never spans pages.
func (c *chunk) decodeLevels() error {
	if err := c.begin(); err != nil {
		return err
	}
	if err := c.load(); err != nil {
		return err
	}
	lv := &c.nested
	k := min(levelBlock, c.pageLeft)
	lv.ahead, lv.aheadRep = slices.Grow(lv.ahead[:0], k)[:k], slices.Grow(lv.aheadRep[:0], k)[:k]
	clear(lv.ahead)
	clear(lv.aheadRep)
	if c.leaf.maxDef > 0 {
		if err := encoding.Decode(&c.defs, lv.ahead); err != nil {
			return err
		}
	}
	if c.leaf.maxRep > 0 {
		if err := encoding.Decode(&c.reps, lv.aheadRep); err != nil {
			return err
		}
	}
	if slices.Max(lv.ahead) > c.leaf.maxDef || slices.Max(lv.aheadRep) > c.leaf.maxRep {
		return encoding.ErrLevel
	}
	c.pageLeft -= k
	lv.block = k
	return nil
}

// readSlots reads the values for the given definition levels, and appends NULL for each slot that
// has no value.
func (c *chunk) readSlots(defs []uint8, skip bool) (slots int, err error) {
	lv := &c.nested
	lv.mask = lv.mask[:0]
	valid := 0
	for _, d := range defs {
		if d < c.leaf.slotDef {
			continue
		}
		m := uint8(0)
		if d == c.leaf.maxDef {
			m = 1
			valid++
		}
		lv.mask = append(lv.mask, m)
	}
	slots = len(lv.mask)
	if skip {
		return slots, c.col.skip(valid)
	}
	mask := lv.mask
	if valid == slots {
		mask = nil
	}
	return slots, c.col.read(slots, mask, valid)
}

// rowOf returns the row of the batch that contains the given slot of a leaf.
func (c *chunk) rowOf(slot int) int {
	row := -1
	for i, d := range c.nested.defs {
		if c.nested.reps[i] == 0 {
			row++
		}
		if d >= c.leaf.slotDef {
			if slot == 0 {
				break
			}
			slot--
		}
	}
	return max(row, 0)
}
