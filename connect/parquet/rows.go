package parquet

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
)

// readRows reads n rows of a top-level leaf, that is, a leaf that is not inside a LIST or STRUCT.
func (c *chunk) readRows(n int) error {
	done := 0
	for done < n {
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

// readSelected reads the next n rows. It decodes only the selected rows and returns NULL for the
// others.
func (c *chunk) readSelected(n int, rows []int32) error {
	next := 0
	for _, row := range rows {
		if err := c.readNulls(int(row) - next); err != nil {
			return err
		}
		if err := c.readRows(1); err != nil {
			return shiftRow(err, int(row))
		}
		next = int(row) + 1
	}
	return c.readNulls(n - next)
}

// readNulls skips the next n rows and appends NULLs in their place.
func (c *chunk) readNulls(n int) error {
	if err := c.skipFlat(n); err != nil {
		return err
	}
	if len(c.none) < n {
		c.none = make([]uint8, n)
	}
	return c.col.read(n, c.none[:n], 0)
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
	if cap(c.mask) < k {
		c.mask = make([]uint8, max(k, 1024))
	}
	mask = c.mask[:k]
	if err := encoding.Decode(&c.defs, mask); err != nil {
		return nil, 0, err
	}
	over := uint8(0)
	for _, m := range mask { // in a flat column, the only valid levels are 0 and 1
		over |= m
		valid += int(m)
	}
	if over > 1 {
		return nil, 0, errLevel
	}
	return mask, valid, nil
}

var errLevel = errors.New("a repetition or definition level exceeds the maximum for the schema")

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
			_, valid, err := c.rowsWithValue(k)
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
		return errLevel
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
