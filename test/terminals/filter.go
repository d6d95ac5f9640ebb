//go:build unix

package terminals

// filter removes newer escape sequences that the emulator would misinterpret. These start with ESC
// [ followed by <, = or >, such as the sequence that selects the keyboard protocol.
type filter struct {
	held []byte // start of an incomplete escape sequence
}

// pass returns b without the filtered sequences.
func (f *filter) pass(b []byte) []byte {
	var out []byte
	for _, c := range b {
		switch n := len(f.held); {
		case n == 0 && c != 0x1b:
			out = append(out, c)
		case n == 0, n == 1 && c == '[', n == 2 && c >= '<' && c <= '>':
			f.held = append(f.held, c)
		case n >= 3:
			if f.held = append(f.held, c); c >= '@' && c <= '~' {
				f.held = nil
			}
		default:
			out = append(append(out, f.held...), c)
			f.held = nil
		}
	}
	return out
}
