//go:build unix

package process

import "syscall"

// Freeze is SIGSTOP.
func (s *Server) Freeze() { s.signal(syscall.SIGSTOP) }

// Thaw is SIGCONT.
func (s *Server) Thaw() { s.signal(syscall.SIGCONT) }
