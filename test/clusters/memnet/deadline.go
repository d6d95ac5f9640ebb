package memnet

import (
	"sync"
	"time"
)

// A deadline is the read or write deadline of a connection. It is guarded by the network's lock.
type deadline struct {
	passed bool
	timer  *time.Timer
	set    int // incremented by reset() so that stale timers are ignored
}

// reset sets the deadline to t and wakes the waiters on cond when it expires. The zero time clears
// the deadline.
func (d *deadline) reset(t time.Time, cond *sync.Cond) {
	d.stop()
	d.set++
	d.passed = false
	defer cond.Broadcast()
	if t.IsZero() {
		return
	}
	wait := time.Until(t)
	if wait <= 0 {
		d.passed = true
		return
	}
	set := d.set
	d.timer = time.AfterFunc(wait, func() {
		cond.L.Lock()
		defer cond.L.Unlock()
		if d.set == set {
			d.passed = true
			cond.Broadcast()
		}
	})
}

func (d *deadline) stop() {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
}
