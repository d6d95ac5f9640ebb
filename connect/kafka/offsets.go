package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/internal/backoff"
)

// An offset is a position in a partition, with the leader epoch in which it was observed. The epoch
// is -1 if it is unknown.
type offset struct {
	At    int64
	Epoch int32
}

type offsets map[int32]offset

// An offsetQuery selects the offsets that listOffsets returns.
type offsetQuery struct {
	timestamp int64 // in milliseconds, or a special value of the protocol
	isolation int8
}

var (
	logStart = offsetQuery{timestamp: -2}
	logEnd   = offsetQuery{timestamp: -1}
	// stableEnd selects the last stable offset, which is the end of the messages that precede all
	// open transactions.
	stableEnd = offsetQuery{timestamp: -1, isolation: readCommitted}
)

const readCommitted = 1

// listOffsets returns an offset for each partition. After an error, it still returns the offsets
// that are known.
func (cl *client) listOffsets(ctx context.Context, t *topicInfo, q offsetQuery) (offsets, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, topic := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopic()
	for _, id := range t.partitions() {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = id, q.timestamp
		topic.Partitions = append(topic.Partitions, p)
	}
	topic.Topic = t.name
	req.IsolationLevel, req.Topics = q.isolation, []kmsg.ListOffsetsRequestTopic{topic}
	found, failure := offsets{}, error(nil)
	for _, shard := range cl.RequestSharded(ctx, req) {
		if failure = cmp.Or(failure, shard.Err); shard.Err != nil {
			continue
		}
		for _, topic := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range topic.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					failure = cmp.Or(failure, fmt.Errorf("partition %d: %w", p.Partition, err))
				} else {
					found[p.Partition] = offset{p.Offset, p.LeaderEpoch}
				}
			}
		}
	}
	if failure == nil && len(found) < len(t.leaders) {
		failure = kerr.LeaderNotAvailable
	}
	return found, failure
}

// waitForStableEnd returns the current end offsets of a topic. It first waits for the transactions
// that started before those offsets to end.
func (cl *client) waitForStableEnd(ctx context.Context, t *topicInfo) (offsets, error) {
	ends, err := cl.listOffsets(ctx, t, logEnd)
	for try := 0; err == nil; try++ {
		var stable offsets
		if stable, err = cl.listOffsets(ctx, t, stableEnd); err != nil || countOffsets(stable, ends) == 0 {
			break
		}
		err = backoff.Sleep(ctx, backoff.Exponential(try, 5*time.Millisecond, time.Second))
	}
	return ends, err
}

// bounds holds the range of readable offsets in each partition of a topic.
type bounds struct {
	topic       *topicInfo
	first, ends offsets
}

// readBounds returns the current bounds of a topic. It fails quickly if no broker responds.
func (cl *client) readBounds(ctx context.Context, s *settings) (b bounds, err error) {
	if b.topic, err = cl.findTopic(ctx, s); err != nil {
		return b, err
	}
	err = retry(ctx, func() (err error) { // retry, because a partition may temporarily have no leader
		if b.first, err = cl.listOffsets(ctx, b.topic, logStart); err == nil {
			b.ends, err = cl.listOffsets(ctx, b.topic, stableEnd)
		}
		return err
	})
	return b, err
}

// startOffsets evaluates the start option.
func (cl *client) startOffsets(ctx context.Context, s *settings, b bounds, o connect.Options) (offsets, error) {
	start := o.Custom["start"]
	switch strings.ToLower(start) {
	case "", "earliest":
		return maps.Clone(b.first), nil
	case "latest":
		return maps.Clone(b.ends), nil
	case "group":
		return cl.groupOffsets(ctx, s, b, o.Custom["group"])
	}
	if at, ok := parseStartTime(start, o.TimeZone); ok {
		found, err := cl.listOffsets(ctx, b.topic, offsetQuery{max(0, (at+999)/1000), readCommitted})
		for id, p := range found {
			if p.At < 0 { // the partition has no message at or after the start time
				p = b.ends[id]
			}
			found[id] = offset{p.At, b.ends[id].Epoch}
		}
		return found, err
	}
	found := maps.Clone(b.first)
	for entry := range strings.SplitSeq(start, ",") {
		partition, number, _ := strings.Cut(strings.TrimSpace(entry), ":")
		id, badID := strconv.ParseInt(partition, 10, 32)
		at, badOffset := strconv.ParseInt(number, 10, 64)
		first, exists := b.first[int32(id)]
		switch end := b.ends[int32(id)]; {
		case errors.Join(badID, badOffset) != nil:
			return nil, s.errorf("use 'earliest', 'latest', 'group', a timestamp, or offsets such as '0:15,1:20'",
				"invalid option start = '%s'", start)
		case !exists:
			return nil, s.errorf("", "the start option refers to partition %d, which does not exist", id)
		case at < first.At || at > end.At:
			return nil, s.errorf("", "cannot start reading partition %d at offset %d; its offsets range from %d to %d",
				id, at, first.At, end.At)
		default:
			found[int32(id)] = offset{at, end.Epoch}
		}
	}
	return found, nil
}

// parseStartTime parses a timestamp in the session's time zone, and returns it in microseconds.
func parseStartTime(s, zone string) (int64, bool) {
	at, ok := text.ParseTimestampOrDate([]byte(s))
	if ok && zone != "" && !hasZone(s) {
		at, ok = text.ZoneOf(zone).Moment(at)
	}
	return int64(at), ok
}

// hasZone reports whether a valid timestamp has a time zone after its date.
func hasZone(timestamp string) bool {
	const dateLength = len("2026-01-31T")
	return strings.Trim(timestamp[min(dateLength, len(timestamp)):], "0123456789:. ") != ""
}

// groupOffsets returns the committed offsets of a consumer group.
func (cl *client) groupOffsets(ctx context.Context, s *settings, b bounds, group string) (offsets, error) {
	if group == "" {
		return nil, s.errorf("add group = 'NAME'", "start = 'group' requires the group option")
	}
	var committed kadm.OffsetResponses
	err := retry(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if committed, err = kadm.NewClient(cl.Client).FetchOffsets(kadm.RequireStable(ctx), group); err == nil {
			err = committed.Error()
		}
		return err
	})
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, err
	}
	found := maps.Clone(b.first)
	for id := range found {
		if c, ok := committed.Lookup(s.topic, id); ok && c.At >= 0 {
			found[id] = offset{min(c.At, b.ends[id].At), b.ends[id].Epoch}
		}
	}
	return found, nil
}

// endOfEpoch returns the offset at which a leader epoch of a partition ended, or -1 if it is
// unknown. Later messages of that epoch have been discarded by an unclean leader election.
func (cl *client) endOfEpoch(ctx context.Context, topic string, partition, epoch int32) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var req kadm.OffsetForLeaderEpochRequest
	req.Add(topic, partition, epoch)
	resp, err := kadm.NewClient(cl.Client).OffsetForLeaderEpoch(ctx, req)
	found, ok := resp[topic][partition]
	if err = cmp.Or(err, found.Err); err == nil && !ok {
		err = kerr.LeaderNotAvailable
	}
	return found.EndOffset, err
}
