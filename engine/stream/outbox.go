package stream

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// An outbox stages the rows of a continuous query if the target is remote storage or a set of
// rolling files. Such a target cannot be committed atomically with the checkpoint. Targets that are
// not files use a deliverer instead.
//
// Each epoch writes its rows to a file in the store, in the same commit as the checkpoint. When the
// roll time or size is reached, a group of these files is delivered as one target file. The target
// file's name is derived from the group, so redelivery after a crash writes the same file.
type outbox struct {
	target logical.Target
	kept   bool          // set if each epoch produces a full result that replaces the previous one
	every  time.Duration // roll interval; not used if the size field is set
	size   int64
	state  outboxState
}

// outboxState is the part of an outbox that is saved in the frontier.
type outboxState struct {
	ID    string    // included in file names, to distinguish separate executions of the query
	Group int64     // the group being written; earlier groups are complete
	Done  int64     `json:",omitempty"` // the last delivered group; the files of this and earlier groups can be removed
	Began time.Time // when the current group got its first file; zero if it is empty
}

// outboxDir is the outbox's directory within the query's state directory. Files are named
// outbox/GROUP/EPOCH.arrow.
const outboxDir = "outbox/"

func newOutboxID() string { return strings.ToLower(rand.Text()[:8]) }

// newOutbox returns the outbox for a target, or nil if the target does not need one.
func newOutbox(target *logical.Target, kept bool, from *frontier) (*outbox, error) {
	if target == nil || target.Options.Roll == "" {
		return nil, nil //nolint:nilnil // most targets need no outbox
	}
	b := &outbox{target: *target, kept: kept, state: outboxState{ID: newOutboxID(), Group: 1}}
	if from != nil && from.Outbox != nil {
		b.state = *from.Outbox
	}
	var err error
	b.every, b.size, err = analyze.ParseRoll(target.Options.Roll)
	return b, err
}

// fileOfEpoch returns the staging file that an epoch writes instead of the real target.
func (b *outbox) fileOfEpoch(folder string, epoch int64, now time.Time) *logical.Target {
	if b.state.Began.IsZero() {
		b.state.Began = now
	}
	name := fmt.Sprintf("%012d.arrow", epoch)
	if b.kept {
		name = "table.arrow"
	}
	return &logical.Target{
		Path:    folder + outboxDir + fmt.Sprintf("%012d/", b.state.Group) + name,
		Options: connect.Options{Format: "arrow"},
	}
}

// untilDue returns the time until the current group must be delivered. The ok result is false if
// the group is empty or rolls by size.
func (b *outbox) untilDue(now time.Time) (d time.Duration, ok bool) {
	if b == nil || b.state.Began.IsZero() || b.size > 0 {
		return 0, false
	}
	return max(0, b.state.Began.Add(b.every).Sub(now)), true
}

// deliver delivers the complete groups. If the argument named all is true, it also delivers the
// current group.
func (st *continuousQuery) deliver(ctx context.Context, now time.Time, all bool) error {
	b := st.outbox
	if b == nil {
		return nil
	}
	groups := map[int64][]sdfs.FileInfo{}
	written := int64(0)
	for _, name := range slices.Sorted(maps.Keys(st.stored.infos)) {
		rest, ok := strings.CutPrefix(name, st.cfg.dir+outboxDir)
		group, err := strconv.ParseInt(path.Dir(rest), 10, 64)
		if !ok || err != nil {
			continue
		}
		groups[group] = append(groups[group], st.stored.infos[name])
		if group == b.state.Group {
			written += st.stored.infos[name].Size
		}
	}
	left, timed := b.untilDue(now)
	if due := all || timed && left == 0 || b.size > 0 && written >= b.size; due && len(groups[b.state.Group]) > 0 {
		b.state.Group, b.state.Began = b.state.Group+1, time.Time{}
		if err := st.storeOutboxState(ctx); err != nil { // storing the state closes the group to further writes
			return err
		}
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		if group >= b.state.Group {
			continue
		}
		if err := st.deliverGroup(ctx, group, groups[group]); err != nil {
			return err
		}
	}
	return nil
}

// storeOutboxState rewrites the last epoch's frontier with the current outbox state.
func (st *continuousQuery) storeOutboxState(ctx context.Context) error {
	state := st.outbox.state
	st.last.Outbox = &state
	return st.stored.replaceFrontier(ctx, st.last)
}

// deliverGroup writes a group to the target and then removes its staging files.
func (st *continuousQuery) deliverGroup(ctx context.Context, group int64, files []sdfs.FileInfo) error {
	if group > st.outbox.state.Done {
		found, err := st.haveRows(ctx, files)
		if err == nil && found {
			err = st.writeGroup(ctx, group)
		}
		if err != nil {
			return err
		}
		st.outbox.state.Done = group
		// Store the state before removing the files, or a partial group could be redelivered.
		if err := st.storeOutboxState(ctx); err != nil {
			return err
		}
	}
	open, err := st.sources.opener.Store.Open(ctx)
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := open.Remove(ctx, f.Name); err != nil && !errors.Is(err, sdfs.ErrNotFound) {
			return places.ExplainError(err, f.Name)
		}
		delete(st.stored.infos, f.Name)
	}
	return nil
}

// haveRows reports whether any of the outbox files has rows. An epoch can close windows without
// producing rows.
func (st *continuousQuery) haveRows(ctx context.Context, files []sdfs.FileInfo) (bool, error) {
	for _, f := range files {
		src, err := st.stored.open(ctx, strings.TrimPrefix(f.Name, st.cfg.dir))
		if err != nil {
			return false, err
		}
		err = connect.CheckHasRows(ctx, src)
		if err = errors.Join(err, src.Close()); err == nil {
			return true, nil
		}
		if !errors.Is(err, connect.ErrEmpty) {
			return false, err
		}
	}
	return false, nil
}

// writeGroup copies the rows of a group to the target. It is idempotent: a retry writes the same
// file.
func (st *continuousQuery) writeGroup(ctx context.Context, group int64) error {
	b := st.outbox
	target := b.target
	target.Options.Roll, target.Options.Mode = "", ""
	if !b.kept {
		target.Path += fmt.Sprintf("%s-%012d.%s",
			b.state.ID, group, strings.Replace(target.Options.Format, "text", "txt", 1))
	}
	return st.host.Copy(ctx, fmt.Sprintf("%s%s%012d/*.arrow", st.cfg.dir, outboxDir, group), target)
}

// lastDeliveryTime is the timeout for the final delivery after a query stops.
const lastDeliveryTime = 30 * time.Second

// deliverAtEnd delivers all remaining rows of a query that has ended or was stopped. If delivery
// fails, the rows stay in the outbox until the query is run again.
func (st *continuousQuery) deliverAtEnd(ctx context.Context) error {
	if st.outbox == nil && st.deliverer == nil {
		return nil
	}
	if err := st.flushOutbox(ctx); err != nil && ctx.Err() == nil { // this has no timeout, unless the query is stopped
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastDeliveryTime)
	defer cancel()
	if err := errors.Join(st.flushOutbox(ctx), st.deliver(ctx, time.Now(), true)); err != nil {
		return fmt.Errorf("cannot deliver the last rows to %s; they remain in %s in the file store: %w",
			secrets.Mask(st.target.Path), st.cfg.dir+outboxDir, err)
	}
	if st.cfg.isTemporary {
		return st.stored.removeAll(ctx)
	}
	return nil
}
