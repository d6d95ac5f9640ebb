package kafka

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect"
)

// deliveriesTopic is the topic that holds a deliveryRecord for each stream, keyed by the stream's
// ID. A consumer group cannot be used instead, because its offsets expire while a job is paused.
const deliveriesTopic = "_rainsql_deliveries"

// deliveriesConfig configures the deliveries topic to stay small, because each new producer reads
// the whole topic.
func deliveriesConfig() map[string]*string {
	return map[string]*string{"cleanup.policy": new("compact"), "segment.bytes": new("16777216")}
}

// A deliveryRecord records a stream's progress. The messages of all epochs up to the Epoch field
// are committed. The Rows field is the number of further messages that are also committed.
type deliveryRecord struct {
	Epoch int64 `json:"epoch"`
	Rows  int64 `json:"rows,omitempty"`
}

func (r deliveryRecord) message(stream string) *kgo.Record {
	value, _ := json.Marshal(r) // cannot fail for this type
	return &kgo.Record{Topic: deliveriesTopic, Key: []byte(stream), Value: value}
}

func producerKey(s *settings, stream string) string { return stream + " " + s.topic + " " + s.key() }

// LastDelivery implements connector.StreamWriter.
func (c *kafkaConnector) LastDelivery(
	ctx context.Context, path string, o connect.Options, stream string,
) (int64, error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return 0, err
	}
	// discard the cached producer; another server may have delivered newer epochs
	if old, ok := c.producers.Take(producerKey(s, stream)); ok {
		old.Close()
	}
	p, err := c.streamProducer(ctx, s, o, stream)
	if err != nil {
		return 0, s.explain(err)
	}
	epoch := p.delivered.Epoch
	c.producers.Put(producerKey(s, stream), p)
	return epoch, nil
}

// streamProducer returns the producer of a stream, along with the progress that the producer has
// committed. That progress is out of date only if the producer has been fenced, in which case the
// producer cannot commit anything.
func (c *kafkaConnector) streamProducer(
	ctx context.Context, s *settings, o connect.Options, stream string,
) (*producer, error) {
	if p, ok := c.producers.Take(producerKey(s, stream)); ok {
		return p, nil
	}
	p, err := newProducer(ctx, s, o, "rainsql-"+stream, streamTransactionTimeout)
	if err != nil {
		return nil, err
	}
	if err = p.ensureTopic(ctx, deliveriesTopic, 1, deliveriesConfig()); err == nil {
		p.delivered, err = p.readDelivery(ctx, stream)
	}
	if err != nil {
		p.Close()
		return nil, fmt.Errorf("topic %s: %w", deliveriesTopic, err)
	}
	return p, nil
}

// readDelivery returns the last committed record of a stream. It first waits for the open
// transactions of other streams to end, because an open transaction hides all later records.
func (cl *client) readDelivery(ctx context.Context, stream string) (last deliveryRecord, _ error) {
	topic, err := cl.describeTopic(ctx, deliveriesTopic)
	if err != nil {
		return last, err
	}
	first, err := cl.listOffsets(ctx, topic, logStart)
	if err != nil {
		return last, err
	}
	ends, err := cl.waitForStableEnd(ctx, topic)
	for id := 0; err == nil && id < len(ends); id++ {
		r := offsetRange{topic.id[:], int32(id), first[int32(id)].At, ends[int32(id)].At}
		err = cl.readRange(ctx, deliveriesTopic, r, func(records []*kgo.Record) (err error) {
			for _, m := range records {
				if string(m.Key) == stream && m.Value != nil && err == nil {
					last = deliveryRecord{}
					err = json.Unmarshal(m.Value, &last)
				}
			}
			return err
		})
	}
	return last, err
}
