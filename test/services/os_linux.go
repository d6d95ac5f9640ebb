package services

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// nobody is the user and group that runs PostgreSQL if the tests run as root, because PostgreSQL
// refuses to run as root.
const nobody = 65534

// endWithParent returns attributes that kill a child process when the test process exits.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// unprivileged is like endWithParent, but for a process that must own a directory and not be root.
func unprivileged(dir string) (*syscall.SysProcAttr, error) {
	attr := endWithParent()
	if os.Getuid() != 0 {
		return attr, nil
	}
	attr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	return attr, os.Chown(dir, nobody, nobody)
}

// killTree kills a process and its children. It stops the parent first, so that the parent can
// neither start new children nor release the IDs of existing ones.
func killTree(p *os.Process) {
	if p.Signal(syscall.SIGSTOP) != nil {
		return
	}
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", p.Pid))
	for child := range strings.FieldsSeq(string(children)) {
		if pid, err := strconv.Atoi(child); err == nil {
			_ = syscall.Kill(pid, syscall.SIGKILL) // the process may already have exited
		}
	}
	_ = p.Kill()
}
