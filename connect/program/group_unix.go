//go:build unix && !linux

package program

import (
	"os/exec"
	"syscall"
)

// ownGroup runs the program in a new process group, so that its children can be killed with it and
// Ctrl-C at the terminal reaches rainsql first.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// the process may have already exited
func killGroup(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
