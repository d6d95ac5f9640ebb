package scan

// An origin finds a row's line number by counting the newlines before it.
type origin struct {
	src    *Source
	base   int64    // file offset of the chunk
	starts []uint32 // start of each row within the chunk
	lines  []int64  // line number of each row, if the file cannot be reread
}

// Locate returns the file and line of a row in the batch. The line is 0 if it is unknown.
func (o *origin) Locate(row int) (file string, line int64) {
	switch {
	case row < 0 || row >= len(o.starts):
		return o.src.Display, 0
	case o.lines != nil:
		return o.src.Display, o.lines[row]
	}
	return o.src.Display, o.src.Line(o.base + int64(o.starts[row]))
}
