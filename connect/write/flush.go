package write

// Flush writes the buffered rows immediately, for a reader that is waiting for them.
func (s *Sink) Flush() error {
	if s.err != nil || s.done || len(s.buf) == 0 {
		return s.err
	}
	return s.flush()
}
