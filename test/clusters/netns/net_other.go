//go:build !linux

package netns

import (
	"context"
	"errors"
	"net"
	"os/exec"
)

var errOS = errors.New("netns: there are network namespaces on Linux only")

// Net is a stub for systems other than Linux.
type Net struct{}

// Available returns an error because network namespaces require Linux.
func Available() error { return errOS }

// New returns an error because network namespaces require Linux.
func New(int) (*Net, error) { return nil, errOS }

func (nw *Net) Len() int { return 0 }

func (nw *Net) Addr(int) string { return "" }

func (nw *Net) HostAddr() string { return "" }

func (nw *Net) Start(int, *exec.Cmd) error { return errOS }

func (nw *Net) DialContext(context.Context, int, string, string) (net.Conn, error) { return nil, errOS }

func (nw *Net) Do(int, func() error) error { return errOS }

func (nw *Net) Cut(...[]int) error { return errOS }

func (nw *Net) OneWay(int, int) error { return errOS }

func (nw *Net) Heal() error { return errOS }

func (nw *Net) Close() error { return nil }
