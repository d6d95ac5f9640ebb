package process

// Freeze skips the test: Windows cannot stop a process for a while.
func (s *Server) Freeze() { s.c.t.Skip("no process can be frozen here") }

// Thaw follows Freeze.
func (s *Server) Thaw() {}
