package link

import (
	"sync/atomic"
	"time"
)

// Stats counts the traffic at one end of a link. It may be read while the link is in use, and may
// be shared by several links.
type Stats struct {
	Frames atomic.Int64 // number of frames sent or received, including end-of-split and end-of-producer frames
	Bytes  atomic.Int64 // total size of the frames
	Waited atomic.Int64 // total nanoseconds that producers waited for credit
}

func (s *Stats) addFrame(bytes int) {
	if s != nil {
		s.Frames.Add(1)
		s.Bytes.Add(int64(bytes))
	}
}

func (s *Stats) startWait() func() {
	if s == nil {
		return func() {}
	}
	begin := time.Now()
	return func() { s.Waited.Add(int64(time.Since(begin))) }
}
