package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// deliveryState is the part of a deliverer that is saved in the frontier.
type deliveryState struct {
	Stream        string // see connect.Delivery
	Done          int64  `json:",omitempty"` // a lower bound for the last delivered epoch
	ReplacesFirst bool   `json:",omitempty"`
}

// deliveryDir is the subdirectory of the query's state directory that holds the deliverer's files.
// The files are named EPOCH.arrow.
const deliveryDir = outboxDir + "epochs/"

// Limits on the outbox of a deliverer. The number of files is limited because each epoch lists
// them.
const (
	defaultOutboxBytes = 1_000_000_000
	maxOutboxFiles     = 2000
)

// startDeliverer starts delivering the outbox if the target is not a file.
func (st *continuousQuery) startDeliverer(ctx context.Context, from *frontier) error {
	if st.target == nil || registry.Lookup(st.target.Path).Files {
		return nil
	}
	writer, err := st.sources.opener.StreamTarget(ctx, st.target.Path)
	if err != nil {
		return err
	}
	o := st.target.Options
	state := deliveryState{Stream: newStreamID(), ReplacesFirst: from == nil && o.Mode == "replace"}
	if from != nil && from.Delivery != nil {
		state = *from.Delivery
	}
	d := &deliverer{
		target: *st.target, writer: writer, store: st.sources.opener.Store, stream: state.Stream, done: state.Done,
		isWhole: st.info.Updating && len(o.Key) == 0, replacesFirst: state.ReplacesFirst,
	}
	for _, path := range slices.Sorted(maps.Keys(st.stored.infos)) {
		name, ok := strings.CutPrefix(path, st.cfg.dir+deliveryDir)
		epoch, err := strconv.ParseInt(strings.TrimSuffix(name, ".arrow"), 10, 64)
		switch {
		case !ok || err != nil:
		case epoch <= state.Done:
			d.garbage = append(d.garbage, path)
		default:
			d.pending = append(d.pending, outboxFile{epoch, path, st.stored.infos[path].Size, time.Now()})
		}
	}
	d.start(ctx, st.total.Epochs)
	st.deliverer = d
	return nil
}

// deliveryFile returns the outbox file that an epoch writes instead of writing to the deliverer's
// target.
func (st *continuousQuery) deliveryFile(epoch int64) *logical.Target {
	return &logical.Target{
		Path: fmt.Sprintf("%s%s%012d.arrow", st.cfg.dir, deliveryDir, epoch), Options: connect.Options{Format: "arrow"},
	}
}

// queueDelivery passes the file of a committed epoch to the deliverer.
func (st *continuousQuery) queueDelivery(epoch int64) {
	if st.deliverer == nil {
		return
	}
	if info, ok := st.stored.infos[st.deliveryFile(epoch).Path]; ok {
		st.deliverer.add(outboxFile{epoch, info.Name, info.Size, time.Now()})
	}
}

func (d *deliverer) savedState() *deliveryState {
	done := d.backlog().done
	return &deliveryState{Stream: d.stream, Done: done, ReplacesFirst: d.replacesFirst && done == 0}
}

// checkSameKindOfTarget returns an error if an edited query would abandon the outbox that is
// recorded in its frontier.
func (f *frontier) checkSameKindOfTarget(info *incremental.Description) error {
	isDelivered := slices.ContainsFunc(info.Targets, func(t incremental.Target) bool {
		return !registry.Lookup(t.Path).Files
	})
	if f != nil && (f.Delivery != nil && !isDelivered || f.Outbox != nil && isDelivered) {
		return errors.New("cannot switch the target between a file and a topic or table, " +
			"because some rows may not have been delivered yet")
	}
	return nil
}

func (st *continuousQuery) isOutboxFull(b backlog) bool {
	return b.files >= maxOutboxFiles || b.bytes >= cmp.Or(st.env.OutboxLimit, defaultOutboxBytes)
}

// epochDelay returns the minimum time between epochs while deliveries to the target are lagging.
// With fewer, larger epochs, the outbox can absorb an outage of several hours.
func epochDelay(b backlog) time.Duration {
	const freeFiles, perFile, longest = 8, 20 * time.Millisecond, 10 * time.Second
	return min(time.Duration(max(0, b.files-freeFiles))*perFile, longest)
}

// waitForOutbox blocks until the outbox has room for another epoch.
func (st *continuousQuery) waitForOutbox(ctx context.Context) error {
	began := time.Now()
	return st.waitForDeliveries(ctx, func(b backlog) (time.Duration, bool) {
		if st.isOutboxFull(b) {
			return statusInterval, false
		}
		left := epochDelay(b) - time.Since(began)
		return left, left <= 0
	})
}

// flushOutbox blocks until all rows have been delivered.
func (st *continuousQuery) flushOutbox(ctx context.Context) error {
	return st.waitForDeliveries(ctx, func(b backlog) (time.Duration, bool) { return statusInterval, b.files == 0 })
}

// waitForDeliveries blocks until a condition on the backlog holds or the deliverer fails. The
// condition callback also returns how soon it must be called again.
func (st *continuousQuery) waitForDeliveries(ctx context.Context, isMet func(backlog) (time.Duration, bool)) error {
	for st.deliverer != nil {
		b := st.deliverer.backlog()
		if b.fatal != nil {
			return b.fatal
		}
		left, ok := isMet(b)
		if ok {
			break
		}
		st.reportProblems()
		select {
		case <-st.deliverer.progress:
		case <-time.After(min(left, statusInterval)):
		case <-ctx.Done():
			return cmp.Or(b.retried, context.Cause(ctx))
		}
	}
	return nil
}

// behindAfter is how old the undelivered rows must be before a target is reported as lagging.
const behindAfter = 10 * time.Second

// outboxProblem describes a target whose deliveries are lagging. The waitReason result is not empty
// if the lag has made the query stop reading its sources.
func (st *continuousQuery) outboxProblem() (warnings []connector.Warning, waitReason string) {
	if st.deliverer == nil {
		return nil, ""
	}
	b, target := st.deliverer.backlog(), secrets.Mask(st.target.Path)
	if st.isOutboxFull(b) {
		waitReason = "the outbox for " + target + " is full"
	}
	if e, ok := errors.AsType[*connect.Error](b.skipped.last); ok {
		warnings = append(warnings, connector.Warning{
			Text: fmt.Sprintf("%s has refused %s; the last error was: %s",
				target, human.Count(b.skipped.count, "row"), e.Reason()),
			Hint: "the rows were skipped because of on_error = 'skip'",
		})
	}
	if b.files == 0 || b.retried == nil && time.Since(b.since) < behindAfter {
		return warnings, waitReason
	}
	w := connector.Warning{
		Text: fmt.Sprintf("delivery to %s is behind by %s, with %s waiting in the outbox", target,
			time.Since(b.since).Round(time.Second), human.Bytes(b.bytes)),
		Hint: "the undelivered rows are kept, and the query will pause if their size reaches outbox_limit",
	}
	if b.retried != nil {
		w.Text += ": " + strings.TrimPrefix(secrets.Mask(b.retried.Error()), target+": ")
	}
	return append(warnings, w), waitReason
}
