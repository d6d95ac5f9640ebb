//go:build unix

package process

import "syscall"

// Freeze suspends the process with SIGSTOP.
func (s *Server) Freeze() { s.signal(syscall.SIGSTOP) }

// Thaw resumes the process with SIGCONT.
func (s *Server) Thaw() { s.signal(syscall.SIGCONT) }
