package coordinator

// NotifyFollowers makes the followers apply the latest change immediately, if this node is the
// leader. Followers otherwise learn of a commit with the next entry or after up to 100ms (Raft's
// CommitTimeout). Call it after a change that other nodes are waiting for. It does not block, and
// appends at most one empty entry per change.
func (c *Coordinator) NotifyFollowers() {
	select {
	case c.notifyRequest <- struct{}{}:
	default:
	}
}

func (c *Coordinator) runNotifier() {
	notified := uint64(0) // index of the last change that the followers were notified of
	for {
		select {
		case <-c.notifyRequest:
		case <-c.ctx.Done():
			return
		}
		// A later entry in the log does not prove that the followers know about the commit. That
		// entry may have been sent together with the change, before either was committed.
		if changed := c.machine.current().Changed(); c.IsLeader() && changed != notified {
			c.proposeEmpty("cannot notify followers of a change")
			notified = changed
		}
	}
}
