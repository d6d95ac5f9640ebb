package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/secrets"
)

// Intervals of a watcher. Polling slows down while a topic is idle.
const (
	minPollInterval  = 5 * time.Millisecond
	maxPollInterval  = 100 * time.Millisecond
	metadataInterval = time.Second
	commitInterval   = time.Second
	// warnAfter is how long a broker may be unreachable, or a transaction may stay open, before a
	// warning is issued.
	warnAfter = 10 * time.Second
)

// A watcher polls the bounds of a topic and reports progress to a consumer group. It runs in the
// background, so that an unreachable broker does not block the other sources of a query.
type watcher struct {
	settings *settings
	client   *client
	group    string // the consumer group; if empty, progress is not reported
	changed  chan struct{}
	cancel   context.CancelFunc
	work     sync.WaitGroup
	started  offsets // the first offset of each partition when the watcher started

	mu           sync.Mutex
	bounds       bounds // the maps in this field are replaced, never modified
	failure      error  // the error of the last poll
	failingSince time.Time
	blockedSince map[int32]time.Time // when each partition's stable end got stuck behind its log end
	progress     offsets             // offsets that are in the checkpoint but not yet committed to the consumer group
	groupFailure error
	freezeAt     time.Time // see the freeze method
	isFrozen     bool
}

func startWatcher(ctx context.Context, s *settings, b bounds, group string) (_ *watcher, err error) {
	w := &watcher{
		settings: s, group: group, changed: make(chan struct{}, 1), bounds: b, started: b.first,
		blockedSince: map[int32]time.Time{},
	}
	if w.client, err = newClient(s); err != nil {
		return nil, err
	}
	ctx, w.cancel = context.WithCancel(ctx)
	w.work.Go(func() { w.pollBounds(ctx) })
	if group != "" {
		w.work.Go(func() {
			for backoff.Sleep(ctx, commitInterval) == nil {
				w.commitProgress(ctx)
			}
		})
	}
	return w, nil
}

// lastCommitTimeout limits the time spent on reporting the final position.
const lastCommitTimeout = 2 * time.Second

func (w *watcher) stop() {
	w.cancel()
	w.work.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), lastCommitTimeout)
	defer cancel()
	w.commitProgress(ctx)
	w.client.Close()
}

// latest returns the last known bounds. It returns an error only if retrying will not help.
func (w *watcher) latest() (bounds, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure != nil && !isTransient(w.failure) {
		return w.bounds, w.settings.explain(w.failure)
	}
	return w.bounds, nil
}

// freeze makes the watcher stop after one more successful poll. That poll must start after the
// first call to freeze. The result reports whether the watcher has stopped.
func (w *watcher) freeze() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.freezeAt.IsZero() {
		w.freezeAt = time.Now()
	}
	return w.isFrozen
}

func (w *watcher) pollBounds(ctx context.Context) {
	b, described := w.bounds, time.Now()
	for pause := minPollInterval; backoff.Sleep(ctx, pause) == nil; {
		began, before := time.Now(), b
		var logEnds offsets
		var err error
		if began.Sub(described) >= metadataInterval {
			described = began
			logEnds, err = w.refreshTopic(ctx, &b)
		}
		ends, failure := w.client.listOffsets(ctx, b.topic, stableEnd)
		b.ends, err = merged(b.ends, ends), cmp.Or(err, failure)
		if ctx.Err() != nil {
			return
		}
		isFrozen := w.record(b, logEnds, err, began)
		switch hasChanged := !maps.Equal(b.ends, before.ends) || !maps.Equal(b.first, before.first); {
		case isFrozen:
			return
		case hasChanged || err != nil && !isTransient(err):
			pause = minPollInterval
			select {
			case w.changed <- struct{}{}:
			default:
			}
		default:
			pause = min(pause*5/4, maxPollInterval)
		}
	}
}

// refreshTopic updates the list of partitions and their first offsets, and returns their log end
// offsets.
func (w *watcher) refreshTopic(ctx context.Context, b *bounds) (logEnds offsets, _ error) {
	topic, err := w.client.describeTopic(ctx, b.topic.name)
	if err != nil {
		return nil, err
	}
	if topic.id != b.topic.id {
		b.first, b.ends = nil, nil
	}
	first, err := w.client.listOffsets(ctx, topic, logStart)
	if b.topic, b.first = topic, merged(b.first, first); err != nil {
		return nil, err
	}
	return w.client.listOffsets(ctx, topic, logEnd)
}

func merged(old, update offsets) offsets {
	all := make(offsets, len(old))
	maps.Copy(all, old)
	maps.Copy(all, update)
	return all
}

// record publishes the result of a poll, and reports whether the watcher is frozen.
func (w *watcher) record(b bounds, logEnds offsets, err error, began time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, end := range b.ends {
		if end.At != w.bounds.ends[id].At {
			delete(w.blockedSince, id)
		} else if _, isBlocked := w.blockedSince[id]; !isBlocked && logEnds[id].At > end.At {
			w.blockedSince[id] = began
		}
	}
	if w.failure == nil {
		w.failingSince = began
	}
	w.bounds, w.failure = b, err
	w.isFrozen = err == nil && !w.freezeAt.IsZero() && began.After(w.freezeAt)
	return w.isFrozen
}

func (w *watcher) setProgress(at offsets) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.progress = at
}

// commitProgress reports the latest checkpointed position to the consumer group. The group's
// offsets are used only for monitoring, so a failure causes just a warning.
func (w *watcher) commitProgress(ctx context.Context) {
	w.mu.Lock()
	progress := w.progress
	w.mu.Unlock()
	if progress == nil || w.group == "" {
		return
	}
	var list kadm.Offsets
	for id, p := range progress {
		list.AddOffset(w.settings.topic, id, p.At, -1)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	responses, err := kadm.NewClient(w.client.Client).CommitOffsets(ctx, w.group, list)
	if err == nil {
		err = responses.Error()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil && maps.Equal(w.progress, progress) {
		w.progress = nil
	}
	if w.groupFailure = nil; err != nil && !isTransient(err) && ctx.Err() == nil {
		w.groupFailure = err
	}
}

// warnings returns the problems of a follower that is at the given position.
func (w *watcher) warnings(at offsets) (list []connector.Warning) {
	w.mu.Lock()
	defer w.mu.Unlock()
	warn := func(hint, format string, args ...any) {
		list = append(list, connector.Warning{
			Text: secrets.Mask(w.settings.url + ": " + fmt.Sprintf(format, args...)), Hint: hint,
		})
	}
	if w.failure != nil && time.Since(w.failingSince) >= warnAfter {
		warn("the query will continue when the topic is available again",
			"cannot check for new messages: %v", w.failure)
	}
	if errors.Is(w.groupFailure, kerr.UnknownMemberID) {
		warn("stop those consumers, or choose another group", "consumer group %s has other consumers", w.group)
	} else if w.groupFailure != nil {
		warn("allow access to the group, or set group = ''", "cannot report progress to consumer group %s: %v",
			w.group, w.groupFailure)
	}
	isBlocked, isAtRisk := false, false // each problem is reported for one partition only
	for _, id := range w.bounds.topic.partitions() {
		if since, ok := w.blockedSince[id]; ok && !isBlocked && w.failure == nil && time.Since(since) >= warnAfter {
			isBlocked = true
			warn("commit or abort the transaction; kafka-transactions.sh can find its producer",
				"an open transaction prevents reading partition %d from offset %d onward", id, w.bounds.ends[id].At)
		}
		first, end := w.bounds.first[id].At, w.bounds.ends[id].At
		const minBacklog = 1000 // a backlog shorter than this will be read soon, so it needs no warning
		if p, ok := at[id]; ok && !isAtRisk && first > w.started[id].At && end-p.At > max(minBacklog, 4*(p.At-first)) {
			isAtRisk = true
			warn("increase the topic's retention",
				"the topic's retention policy is about to delete unread messages in partition %d", id)
		}
	}
	return list
}
