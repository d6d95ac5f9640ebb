package program

import (
	"os/exec"
	"syscall"
)

// ownGroup runs the program in a new process group, so that its children can be killed with it and
// Ctrl-C at the terminal reaches rainsql first. It also asks the kernel to kill the program when
// the thread that started it exits.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// the process may have already exited
func killGroup(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
