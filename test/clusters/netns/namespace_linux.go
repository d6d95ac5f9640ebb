package netns

import (
	"errors"
	"fmt"
	"runtime"

	vnetns "github.com/vishvananda/netns"
)

// newSpace creates a network namespace. The namespace exists until the handle is closed and its
// processes have exited.
func newSpace() (vnetns.NsHandle, error) {
	space := vnetns.None()
	err := onThread(func() (err error) {
		space, err = vnetns.New()
		return err
	})
	return space, err
}

// enter runs fn on a thread in the given namespace.
func enter(space vnetns.NsHandle, fn func() error) error {
	return onThread(func() error {
		if err := vnetns.Set(space); err != nil {
			return fmt.Errorf("netns: entering a namespace: %w", err)
		}
		return fn()
	})
}

// onThread runs fn on a dedicated thread and then restores the thread's original namespace. If the
// restore fails, the thread is terminated so that no other goroutine runs on it.
func onThread(fn func() error) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		home, err := vnetns.Get()
		if err != nil {
			runtime.UnlockOSThread()
			done <- fmt.Errorf("netns: where this thread is: %w", err)
			return
		}
		err = fn()
		back := vnetns.Set(home)
		if back == nil {
			runtime.UnlockOSThread()
		}
		done <- errors.Join(err, back, home.Close())
	}()
	return <-done
}
