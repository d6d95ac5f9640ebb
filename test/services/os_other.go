//go:build !linux

package services

import (
	"os"
	"syscall"
)

func endWithParent() *syscall.SysProcAttr { return nil }

func unprivileged(string) (*syscall.SysProcAttr, error) { return &syscall.SysProcAttr{}, nil }

func killTree(p *os.Process) { _ = p.Kill() }
