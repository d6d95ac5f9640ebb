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
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// outbox has the rows of a continuous query on their way to a target that cannot take them in the step in which the query notes how far it has read: files of another system, and files that
// roll. An epoch writes its rows into a file of the store, in that step. When the time or the size of a file of the target is reached, a group of such files becomes that file. Its name follows
// from the group, so it is the same file if it is written a second time, after a crash.
type outbox struct {
	target logical.Target
	kept   bool          // each epoch gives a whole table, which takes the place of the one before
	every  time.Duration // how long rows are gathered, unless size says it
	size   int64
	state  outboxState
}

// outboxState is what a frontier has of an outbox.
type outboxState struct {
	ID    string    // a part of the names of files: another run of the query has other names
	Group int64     // that epochs write now; those before it are complete
	Done  int64     `json:",omitempty"` // the last group that was delivered: what is left of it and those before is only to be removed
	Began time.Time // when it got its first file; zero: it has none
}

// outboxFolder is where the files lie, in the folder of the query's state: outbox/GROUP/EPOCH.arrow.
const outboxFolder = "outbox/"

// newOutbox returns the outbox for a target; nil: it needs none.
func newOutbox(target *logical.Target, kept bool, from *frontier) (*outbox, error) {
	if target == nil || target.Options.Roll == "" {
		return nil, nil //nolint:nilnil // most targets need none
	}
	b := &outbox{target: *target, kept: kept, state: outboxState{ID: strings.ToLower(rand.Text()[:8]), Group: 1}}
	if from != nil && from.Outbox != nil {
		b.state = *from.Outbox
	}
	var err error
	b.every, b.size, err = analyze.ParseRoll(target.Options.Roll)
	return b, err
}

// fileOfEpoch returns the target in place of the outbox's own, for one epoch.
func (b *outbox) fileOfEpoch(folder string, epoch int64, now time.Time) *logical.Target {
	if b.state.Began.IsZero() {
		b.state.Began = now
	}
	name := fmt.Sprintf("%012d.arrow", epoch)
	if b.kept {
		name = "table.arrow"
	}
	return &logical.Target{Path: folder + outboxFolder + fmt.Sprintf("%012d/", b.state.Group) + name, Options: connect.Options{Format: "arrow"}}
}

// untilDue returns how long the group that epochs write now may still grow. ok is false if it is empty, or grows by size.
func (b *outbox) untilDue(now time.Time) (d time.Duration, ok bool) {
	if b == nil || b.state.Began.IsZero() || b.size > 0 {
		return 0, false
	}
	return max(0, b.state.Began.Add(b.every).Sub(now)), true
}

// deliver hands over the groups that are complete. With all, that is also the one which epochs write now.
func (st *continuousQuery) deliver(ctx context.Context, now time.Time, all bool) error {
	b := st.outbox
	if b == nil {
		return nil
	}
	groups := map[int64][]sdfs.FileInfo{}
	written := int64(0)
	for _, name := range slices.Sorted(maps.Keys(st.stored.infos)) {
		rest, ok := strings.CutPrefix(name, st.cfg.folder+outboxFolder)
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
		if err := st.storeOutboxState(ctx); err != nil { // from now on no epoch writes that group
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

// storeOutboxState replaces the frontier of the last epoch by one that differs in the outbox.
func (st *continuousQuery) storeOutboxState(ctx context.Context) error {
	state := st.outbox.state
	st.last.Outbox = &state
	return st.stored.replaceFrontier(ctx, st.last)
}

// deliverGroup writes a file of the target, and then removes those that it was made of.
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
		if err := st.storeOutboxState(ctx); err != nil { // before the first file goes, or the group would be delivered again without it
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

// haveRows tells whether one of the outbox's files has rows: windows may have closed without any.
func (st *continuousQuery) haveRows(ctx context.Context, files []sdfs.FileInfo) (bool, error) {
	for _, f := range files {
		src, err := st.stored.open(ctx, strings.TrimPrefix(f.Name, st.cfg.folder))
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

// writeGroup copies the rows of a group to the target. Repeating it is harmless: it writes the same
// file again, or passes the same Delivery.
func (st *continuousQuery) writeGroup(ctx context.Context, group int64) error {
	b := st.outbox
	target := b.target
	target.Options.Roll, target.Options.Mode = "", ""
	if !registry.Lookup(target.Path).Files {
		target.Options.Delivery = &connect.Delivery{Stream: b.state.ID, Sequence: group}
		if !b.kept {
			target.Options.Mode = "append"
		}
	} else if !b.kept {
		target.Path += fmt.Sprintf("%s-%012d.%s", b.state.ID, group, strings.Replace(target.Options.Format, "text", "txt", 1))
	}
	return st.host.Copy(ctx, fmt.Sprintf("%s%s%012d/*.arrow", st.cfg.folder, outboxFolder, group), target)
}

// lastDeliveryTime is how long the target is waited for when a query was stopped.
const lastDeliveryTime = 30 * time.Second

// deliverAtEnd hands over all rows of a query that has ended or was stopped. If the target does not take them, they stay, and the query delivers them when it is run again.
func (st *continuousQuery) deliverAtEnd(ctx context.Context) error {
	if st.outbox == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastDeliveryTime)
	defer cancel()
	err := st.deliver(ctx, time.Now(), true)
	if err != nil {
		return fmt.Errorf("the last rows have not reached %s, and wait in %s of the store: %w", secrets.Mask(st.outbox.target.Path), st.cfg.folder+outboxFolder, err)
	}
	if st.cfg.isTemporary {
		return st.stored.removeAll(ctx)
	}
	return nil
}
