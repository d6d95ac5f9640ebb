package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/human"
)

// Default transaction timeouts. If a writer is killed, consumers cannot read past its messages for
// up to this long. A bounded query needs more time, because it writes all rows in one transaction.
const (
	streamTransactionTimeout = time.Minute
	queryTransactionTimeout  = 5 * time.Minute
)

const (
	maxBufferedBytes       = 16 << 20
	maxBufferedMessages    = 100_000
	defaultMaxMessageBytes = 1_000_012 // accepted by brokers with default settings
)

// A producer is a client with a transactional ID.
type producer struct {
	*client
	timeout   time.Duration
	maxBytes  int            // maximum size of a batch of messages
	delivered deliveryRecord // for a stream, the progress that was last committed
	outage    outageDetector
}

// maxOutage is how long a stream's transaction waits for an unreachable broker. Waiting for the
// full transaction timeout would hide the cause of the delay for a minute.
const maxOutage = 5 * time.Second

// An outageDetector cancels a transaction if connections keep failing while no messages are
// written.
type outageDetector struct {
	written atomic.Int64 // number of acknowledged messages

	mu           sync.Mutex
	cancel       context.CancelCauseFunc // cancels the latest transaction; may be nil
	failingSince time.Time
	writtenThen  int64 // the value of the field named written at the time failingSince
}

// watch returns a context for a transaction. The context is canceled if there is an outage.
func (d *outageDetector) watch(ctx context.Context) context.Context {
	d.mu.Lock()
	defer d.mu.Unlock()
	ctx, d.cancel = context.WithCancelCause(ctx)
	d.failingSince = time.Time{}
	return ctx
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (d *outageDetector) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch written := d.written.Load(); {
	case err == nil || d.cancel == nil:
	case d.failingSince.IsZero() || written != d.writtenThen:
		d.failingSince, d.writtenThen = time.Now(), written
	case time.Since(d.failingSince) >= maxOutage:
		d.cancel(err)
	}
}

// newProducer returns a producer, and creates the topic if necessary. It does not return until any
// earlier producer with the same ID has been fenced and that producer's transaction has ended.
func newProducer(
	ctx context.Context, s *settings, o connect.Options, id string, timeout time.Duration,
) (*producer, error) {
	millis, badTimeout := s.number("transaction.timeout.ms", int32(timeout.Milliseconds()))
	maxBytes, badSize := s.number("max.request.size", defaultMaxMessageBytes)
	codec, badCodec := s.compression()
	if err := cmp.Or(badTimeout, badSize, badCodec); err != nil {
		return nil, err
	}
	p := &producer{timeout: time.Duration(millis) * time.Millisecond, maxBytes: int(maxBytes)}
	options := []kgo.Opt{
		kgo.TransactionalID(id), kgo.TransactionTimeout(p.timeout), kgo.ProducerBatchMaxBytes(maxBytes),
		kgo.MaxBufferedRecords(math.MaxInt32), // see waitForRoom
		kgo.ProducerBatchCompression(codec), kgo.RetryTimeout(5 * time.Second), kgo.WithHooks(&p.outage),
	}
	if len(o.Key) > 0 {
		options = append(options, kgo.RecordPartitioner(keyPartitioner()))
	}
	var err error
	if p.client, err = newClient(s, options...); err != nil {
		return nil, err
	}
	if err = p.ensureTopic(ctx, s.topic, -1, nil); err == nil {
		err = p.initTransactions(ctx)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// waitForRoom limits the number of unacknowledged messages. The limit in franz-go is not used,
// because once that limit is reached, franz-go admits one message at a time, which is about ten
// times slower.
func (p *producer) waitForRoom(ctx context.Context) error {
	if p.BufferedProduceBytes() < maxBufferedBytes && p.BufferedProduceRecords() < maxBufferedMessages {
		return nil
	}
	return p.Flush(ctx)
}

// checkSize returns an error if a message does not fit in a batch.
func (p *producer) checkSize(m *kgo.Record) error {
	const batchOverhead = 512 // an upper bound, which includes the name of the topic
	if size := len(m.Key) + len(m.Value); size > p.maxBytes-batchOverhead {
		return &connect.Error{
			Msg: "a message of " + human.Bytes(int64(size)) + " is too large", Hint: messageSizeHint,
			Err: connector.ErrRowRefused,
		}
	}
	return nil
}

const messageSizeHint = "raise max.request.size in " + configVariable + ", and the topic's max.message.bytes"

// waitUntilReadable waits briefly for a committed transaction to become visible. A transaction
// becomes visible only some time after the broker has acknowledged the commit. The transactions of
// other producers can delay this.
func (p *producer) waitUntilReadable(ctx context.Context, topic string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if t := p.topics[topic]; t != nil {
		_, _ = p.waitForStableEnd(ctx, t) // the messages are committed even if the wait fails
	}
}

func (p *producer) initTransactions(ctx context.Context) error {
	return retry(ctx, func() error { // retry, because a new Kafka cluster first has to create its transaction log
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		_, _, err := p.ProducerID(ctx)
		return err
	})
}

func (s *settings) compression() (kgo.CompressionCodec, error) {
	codecs := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	name := strings.ToLower(cmp.Or(s.properties["compression.type"], "snappy"))
	if codec, ok := codecs[name]; ok {
		return codec, nil
	}
	return kgo.NoCompression(), s.errorf(connect.Suggest(name, slices.Sorted(maps.Keys(codecs))),
		"unknown compression.type %q", name)
}

// keyPartitioner chooses the same partitions as the Java client. Messages whose key is NULL all go
// to one partition, so that they stay in order, just like messages that share any other key.
func keyPartitioner() kgo.Partitioner {
	return kgo.BasicConsistentPartitioner(func(topic string) func(*kgo.Record, int) int {
		byKey := kgo.StickyKeyPartitioner(nil).ForTopic(topic)
		return func(m *kgo.Record, partitions int) int {
			if m.Key == nil {
				return 0
			}
			return byKey.Partition(m, partitions)
		}
	})
}

// ensureTopic creates a topic unless it exists. A partition count of -1 selects the broker's
// default.
func (cl *client) ensureTopic(ctx context.Context, name string, partitions int32, config map[string]*string) error {
	if _, err := cl.describeTopic(ctx, name); !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return err
	}
	creating, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := kadm.NewClient(cl.Client).CreateTopic(creating, partitions, -1, config, name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("cannot create topic %s: %w", name, err)
	}
	return retry(ctx, func() error { // wait until the partitions have leaders
		t, err := cl.describeTopic(ctx, name)
		if err == nil {
			_, err = cl.listOffsets(ctx, t, logEnd)
		}
		return err
	})
}
