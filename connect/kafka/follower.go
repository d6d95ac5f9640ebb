package kafka

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
)

// position is the part of a checkpoint that belongs to a topic.
type position struct {
	TopicID []byte
	Offsets offsets // the next offset to read in each partition
}

// Limits on the input of an epoch.
const (
	maxEpochBytes    = 128 << 20
	maxEpochMessages = 1 << 20
)

// A follower finds the new messages of a topic.
type follower struct {
	settings     *settings
	client       *client // used for the occasional requests in Next; the watcher has its own client
	watcher      *watcher
	topic        *topicInfo
	notice       func(string)
	skipsLoss    bool
	messageBytes int64

	at, next  offsets // the positions before and after the splits that Next last returned
	announced map[int32]bool
	mustSave  bool // set until the start position has been saved in a checkpoint
	isDrained bool
}

// Follow implements connector.Followable.
func (c *kafkaConnector) Follow(ctx context.Context, r connector.FollowRequest) (connector.Follower, error) {
	s, err := newSettings(r.Path, c.access)
	if err != nil {
		return nil, err
	}
	o := r.Table.Options
	f := &follower{
		settings: s, notice: r.Notice, skipsLoss: o.Custom["on_data_loss"] == "skip", messageBytes: messageBytes(o),
		announced: map[int32]bool{}, mustSave: r.From == nil && r.Checkpointed && o.Custom["start"] != "",
	}
	if f.client, err = newClient(s); err != nil {
		return nil, err
	}
	b, err := f.client.readBounds(ctx, s)
	if err == nil {
		f.topic = b.topic
		err = f.findStart(ctx, r, b)
	}
	group := o.Custom["group"]
	if _, isSet := o.Custom["group"]; !isSet && r.Job != "" {
		group = "rainsql-" + r.Job
	}
	if r.IsReadOnly && group != "" {
		r.Notice("this session is not allowed to report its progress to consumer group " + group)
		group = ""
	}
	if err == nil {
		f.watcher, err = startWatcher(ctx, s, b, group)
	}
	if err != nil {
		f.client.Close()
		return nil, s.explain(err)
	}
	if r.From != nil {
		f.Acknowledge()
	}
	return f, nil
}

func (f *follower) findStart(ctx context.Context, r connector.FollowRequest, b bounds) (err error) {
	if r.From == nil {
		if f.at = maps.Clone(b.ends); !r.FromEnd {
			f.at, err = f.client.startOffsets(ctx, f.settings, b, r.Table.Options)
		} else if r.Table.Options.Custom["start"] != "" {
			err = f.settings.errorf("remove one of them", "the start option cannot be used with FOLLOW FROM END")
		}
		return err
	}
	saved := position{Offsets: offsets{}}
	if err := json.Unmarshal(r.From, &saved); err != nil {
		return fmt.Errorf("cannot read the checkpointed position: %w", err)
	}
	f.at = saved.Offsets
	return f.checkSameTopic(saved.TopicID, b.topic)
}

// checkSameTopic handles a topic that has been deleted and created again.
func (f *follower) checkSameTopic(id []byte, now *topicInfo) error {
	hasID := func(id []byte) bool { return len(bytes.Trim(id, "\x00")) > 0 }
	if hasID(id) && !bytes.Equal(id, now.id[:]) {
		if err := f.handleLoss("the topic has been deleted and created again, " +
			"or the URL now refers to a different Kafka cluster"); err != nil {
			return err
		}
		f.at = offsets{}
	}
	f.topic = now
	return nil
}

// handleLoss applies the on_data_loss option.
func (f *follower) handleLoss(format string, args ...any) error {
	e := f.settings.errorf("", format, args...)
	if f.skipsLoss {
		f.notice(e.Error() + "; continuing because of on_data_loss = 'skip'")
		return nil
	}
	e.Hint = "to continue without those messages, add (on_data_loss = 'skip')"
	return e
}

// Next implements connector.Follower.
func (f *follower) Next(ctx context.Context) ([]connect.TableSplit, error) {
	b, err := f.watcher.latest()
	if err == nil {
		err = f.checkSameTopic(f.topic.id[:], b.topic)
	}
	if err != nil {
		return nil, err
	}
	ends := offsets{}
	for id, end := range b.ends {
		if ok, err := f.checkPosition(ctx, id, b); err != nil {
			return nil, err
		} else if ok {
			ends[id] = end
		}
	}
	// Each partition gets a share of the epoch in proportion to its backlog, so that the event
	// times of the partitions advance together.
	share := float64(min(maxEpochMessages, maxEpochBytes/f.messageBytes)) / float64(max(1, countOffsets(f.at, ends)))
	f.next = maps.Clone(f.at)
	for id, end := range ends {
		if at := f.at[id]; end.At > at.At {
			f.next[id] = offset{min(end.At, at.At+1+int64(share*float64(end.At-at.At))), end.Epoch}
		}
	}
	splits := newSplits(f.topic, f.at, f.next, f.messageBytes)
	if len(splits) == 0 && f.mustSave {
		splits = append(splits, offsetRange{}.split(f.topic.name, 0))
	}
	for id := range ends {
		if !f.announced[id] {
			f.announced[id] = true
			splits = append(splits, connect.TableSplit{Partition: partitionName(f.topic.name, id)})
		}
	}
	return splits, nil
}

// checkPosition checks that a partition still contains the messages at and before the follower's
// position. The ok result is false if that cannot be determined at the moment.
func (f *follower) checkPosition(ctx context.Context, id int32, b bounds) (ok bool, _ error) {
	at, isKnown := f.at[id]
	first, hasFirst := b.first[id]
	end := b.ends[id]
	if !isKnown { // a new partition is read from its beginning
		if hasFirst {
			f.at[id] = offset{first.At, end.Epoch}
		}
		return hasFirst, nil
	}
	if at.Epoch >= 0 && end.Epoch > at.Epoch {
		kept, err := f.client.endOfEpoch(ctx, f.topic.name, id, at.Epoch)
		if err != nil {
			return false, context.Cause(ctx) // ignore the error here, because the watcher reports unreachable brokers
		}
		if kept >= 0 && kept < at.At {
			err := f.handleLoss("the broker lost offsets %d to %d of partition %d after the query had read them",
				kept, at.At-1, id)
			if at.At = kept; err != nil {
				return false, err
			}
		}
	}
	if at.At < first.At {
		err := f.handleLoss("offsets %d to %d of partition %d were deleted before they were read",
			at.At, first.At-1, id)
		if at.At = first.At; err != nil {
			return false, err
		}
	}
	f.at[id] = offset{at.At, max(at.Epoch, end.Epoch)}
	return true, nil
}

// Advance implements connector.Follower.
func (f *follower) Advance() { f.at, f.mustSave = f.next, false }

// Position implements connector.Follower.
func (f *follower) Position() (connector.Position, error) {
	return json.Marshal(position{f.topic.id[:], f.at})
}

// Acknowledge implements connector.Acknowledger.
func (f *follower) Acknowledge() { f.watcher.setProgress(maps.Clone(f.at)) }

// Wait implements connector.Follower.
func (f *follower) Wait(ctx context.Context) error {
	select {
	case <-f.watcher.changed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Drain implements connector.Drainer. It freezes the end offsets of the topic, so that a draining
// job ends even if producers keep writing.
func (f *follower) Drain() bool {
	if f.isDrained {
		b, _ := f.watcher.latest()
		return countOffsets(f.at, b.ends) > 0
	}
	f.isDrained = f.watcher.freeze()
	return true
}

// Lag implements connector.Follower.
func (f *follower) Lag() (bytes int64, partitions int) {
	b, _ := f.watcher.latest()
	return countOffsets(f.at, b.ends) * f.messageBytes, len(b.ends)
}

// Warnings implements connector.Warner.
func (f *follower) Warnings() []connector.Warning { return f.watcher.warnings(f.at) }

// Close implements connector.Follower.
func (f *follower) Close() error {
	f.watcher.stop()
	f.client.Close()
	return nil
}
