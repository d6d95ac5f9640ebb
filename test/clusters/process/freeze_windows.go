package process

// Freeze skips the test, because Windows has no equivalent of SIGSTOP.
func (s *Server) Freeze() { s.c.t.Skip("no process can be frozen here") }

// Thaw does nothing on Windows.
func (s *Server) Thaw() {}
