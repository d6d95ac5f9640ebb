package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/errkind"
)

// An offsetRange is the content of a split: the offsets [From, To) of a partition.
type offsetRange struct {
	TopicID   []byte
	Partition int32
	From, To  int64
}

// partitionName returns the value of the _file column.
func partitionName(topic string, partition int32) string {
	return fmt.Sprintf("%s/%d", topic, partition)
}

// These constants limit the splits. A reader fetches up to fetchBytes past the end of its split, so
// a split must be much larger than fetchBytes.
const (
	fetchBytes = 1 << 20
	splitBytes = 16 << 20
	maxSplits  = 4096 // the limit can be exceeded by one split per partition
)

// newSplits divides the offsets between two positions into splits, in offset order within each
// partition.
func newSplits(t *topicInfo, from, to offsets, messageBytes int64) (list []connect.TableSplit) {
	step := max(1, splitBytes/messageBytes, countOffsets(from, to)/maxSplits)
	for _, id := range t.partitions() {
		for at := from[id].At; at < to[id].At; at += step {
			r := offsetRange{t.id[:], id, at, min(at+step, to[id].At)}
			list = append(list, r.split(t.name, (r.To-r.From)*messageBytes))
		}
	}
	return list
}

func (r offsetRange) split(topic string, bytes int64) connect.TableSplit {
	data, _ := json.Marshal(r) // cannot fail for this type
	return connect.TableSplit{Partition: partitionName(topic, r.Partition), Bytes: bytes, Data: data}
}

// countOffsets returns an upper bound for the number of messages between two positions.
func countOffsets(from, to offsets) (n int64) {
	for id, end := range to {
		n += max(0, end.At-from[id].At)
	}
	return n
}

// readRange passes the committed messages of a range to the given function, in order, and stops if
// the function returns an error. The messages are valid only during the call.
func (cl *client) readRange(ctx context.Context, topic string, r offsetRange, visit func([]*kgo.Record) error) error {
	for r.From < r.To {
		var records []*kgo.Record
		err := retry(ctx, func() (err error) {
			if records, err = cl.fetch(ctx, topic, &r); err != nil {
				delete(cl.topics, topic) // drop the cached metadata, since the partition's leader may have changed
			}
			return err
		})
		if errors.Is(err, kerr.OffsetOutOfRange) {
			return &connect.Error{
				Msg:  fmt.Sprintf("offset %d of partition %d was deleted while it was being read", r.From, r.Partition),
				Hint: "increase the topic's retention, or use the start option to begin at a later offset",
				Err:  connector.ErrChanged,
			}
		}
		if err == nil && len(records) > 0 {
			err = visit(records)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetch returns the next messages of a range, and advances the start of the range. It advances past
// transaction markers, aborted messages and gaps even if it returns no messages.
func (cl *client) fetch(ctx context.Context, topic string, r *offsetRange) (_ []*kgo.Record, err error) {
	t := cl.topics[topic]
	if t == nil || !slices.Equal(t.id[:], r.TopicID) {
		if t, err = cl.describeTopic(ctx, topic); err != nil {
			return nil, err
		}
	}
	if !slices.Equal(t.id[:], r.TopicID) {
		return nil, &connect.Error{
			Msg: "the topic was recreated while it was being read", Hint: "run the query again",
			Err: connector.ErrChanged,
		}
	}
	leader, ok := t.leaders[r.Partition]
	if !ok || leader < 0 {
		return nil, kerr.LeaderNotAvailable
	}
	raw, err := cl.sendFetch(ctx, t, leader, r)
	if err != nil {
		return nil, fmt.Errorf("partition %d: %w", r.Partition, err)
	}
	cl.memory.reset()
	decompressor := &limitedDecompressor{}
	decompressor.Decompressor, _ = cl.OptValue(kgo.WithDecompressor).(kgo.Decompressor)
	part, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
		Offset: r.From, IsolationLevel: kgo.ReadCommitted(), Topic: topic, Partition: r.Partition,
		Pools: []kgo.Pool{cl.memory},
	}, raw, decompressor, nil)
	if errors.Is(part.Err, errFetchIsLarge) { // the remaining batches are fetched again
		part.Err = nil
	}
	if part.Err == nil && next <= r.From { // a new leader may not know yet that the range is committed
		part.Err = kerr.OffsetNotAvailable
	}
	if part.Err != nil {
		return nil, fmt.Errorf("partition %d: %w", r.Partition, part.Err)
	}
	r.From = next
	return slices.DeleteFunc(part.Records, func(m *kgo.Record) bool { return m.Offset >= r.To }), nil
}

func (cl *client) sendFetch(
	ctx context.Context, t *topicInfo, leader int32, r *offsetRange,
) (*kmsg.FetchResponseTopicPartition, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	p, topic, req := kmsg.NewFetchRequestTopicPartition(), kmsg.NewFetchRequestTopic(), kmsg.NewPtrFetchRequest()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = r.Partition, r.From, fetchBytes
	topic.Topic, topic.TopicID, topic.Partitions = t.name, t.id, []kmsg.FetchRequestTopicPartition{p}
	req.MaxBytes, req.IsolationLevel, req.Topics = fetchBytes, readCommitted, []kmsg.FetchRequestTopic{topic}
	req.MinBytes, req.MaxWaitMillis = 1, 500
	resp, err := req.RequestWith(ctx, cl.Broker(int(leader)))
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	switch {
	case err != nil && ctx.Err() == nil && !errors.As(err, new(*kerr.Error)) && !isTransient(err):
		// franz-go does not export its error for a broker that has left the cluster.
		return nil, errkind.Unavailable.Wrap(err)
	case err != nil:
		return nil, err
	case len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1:
		// an incomplete response means that the broker is enforcing a quota
		return nil, kerr.ThrottlingQuotaExceeded
	}
	return &resp.Topics[0].Partitions[0], nil
}
