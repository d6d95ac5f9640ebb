package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
)

// requestTimeout limits one request to a broker.
const requestTimeout = 30 * time.Second

// maxBatchBytes limits the size of a decompressed batch of messages.
const maxBatchBytes = 256 << 20

// A client sends requests to a Kafka cluster.
type client struct {
	*kgo.Client
	topics map[string]*topicInfo // cache for fetch requests
	memory *fetchMemory
}

// topicInfo is the metadata of a topic.
type topicInfo struct {
	name    string
	id      [16]byte // changes if the topic is recreated; zero before Kafka 2.8
	leaders map[int32]int32
}

func (t *topicInfo) partitions() []int32 { return slices.Sorted(maps.Keys(t.leaders)) }

// newClient returns a client that does few retries, because its callers do their own.
func newClient(s *settings, more ...kgo.Opt) (*client, error) {
	options, err := s.connectionOptions()
	if err != nil {
		return nil, err
	}
	memory := &fetchMemory{}
	options = append(options, kgo.WithPools(memory), kgo.RetryTimeout(time.Second),
		kgo.MetadataMinAge(250*time.Millisecond),
		kgo.MaxDecompressBatchBytes(maxBatchBytes))
	cl, err := kgo.NewClient(append(options, more...)...)
	if err != nil {
		return nil, s.errorf("", "invalid settings: %v", err)
	}
	return &client{cl, map[string]*topicInfo{}, memory}, nil
}

// withClient calls the given function with a client that is reserved for that call.
func (c *kafkaConnector) withClient(s *settings, use func(*client) error) (err error) {
	cl, ok := c.clients.Take(s.key())
	if !ok {
		if cl, err = newClient(s); err != nil {
			return err
		}
	}
	if err := use(cl); err != nil {
		cl.Close()
		return s.explain(err)
	}
	c.clients.Put(s.key(), cl)
	return nil
}

// describeTopic fetches the current metadata of a topic.
func (cl *client) describeTopic(ctx context.Context, name string) (*topicInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	resp, err := req.RequestWith(ctx, cl)
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 {
		return nil, kerr.UnknownTopicOrPartition
	}
	if err := kerr.ErrorForCode(resp.Topics[0].ErrorCode); err != nil {
		return nil, err
	}
	t := &topicInfo{name: name, id: resp.Topics[0].TopicID, leaders: map[int32]int32{}}
	for _, p := range resp.Topics[0].Partitions {
		t.leaders[p.Partition] = p.Leader
	}
	cl.topics[name] = t
	return t, nil
}

// isTransient reports whether a request may succeed if it is sent again.
func isTransient(err error) bool {
	if errors.Is(err, external.ErrNotAllowed) || errors.As(err, new(*tls.CertificateVerificationError)) {
		return false
	}
	return kerr.IsRetriable(err) || kgo.IsRetryableBrokerErr(err) || errors.As(err, new(net.Error)) ||
		errors.As(err, new(*kgo.ErrFirstReadEOF)) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, context.DeadlineExceeded) || errors.Is(err, kgo.ErrRecordTimeout) ||
		errkind.Of(err) == errkind.Unavailable
}

// retry calls a function until it succeeds, fails permanently, or has kept failing for about 30
// seconds.
func retry(ctx context.Context, call func() error) error {
	return external.Retry(ctx, func() (bool, error) {
		err := call()
		if err != nil && isTransient(err) {
			err = &external.TemporaryError{Err: err}
		}
		return false, err
	})
}

// explain converts an error from franz-go to an error that names the topic and has an error kind.
func (s *settings) explain(err error) error {
	if err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*connect.Error)) {
		return connect.WithFile(err, s.url)
	}
	e, kind := s.errorf("", "%v", err), errkind.Of(err)
	isOneOf := func(list ...error) bool {
		return slices.ContainsFunc(list, func(one error) bool { return errors.Is(err, one) })
	}
	switch {
	case errors.As(err, new(*kgo.ErrFirstReadEOF)), errors.Is(err, io.EOF):
		e.Msg, e.Hint = "the broker closed the connection", "check security.protocol and the credentials in "+
			configVariable
		kind = errkind.Unavailable
	case isOneOf(kerr.SaslAuthenticationFailed, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState):
		e.Hint, kind = "check security.protocol, sasl.mechanism and the credentials", errkind.FileDenied
	case isOneOf(kerr.TopicAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed):
		e.Hint, kind = "see 'rainsql help kafka permissions'", errkind.FileDenied
	case isOneOf(kerr.MessageTooLarge, kerr.RecordListTooLarge):
		e.Hint = messageSizeHint
	case isOneOf(kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.InvalidTxnState, kerr.TransactionAbortable,
		kerr.ConcurrentTransactions, kerr.UnknownProducerID, kerr.InvalidProducerIDMapping):
		e.Hint, kind = "if the transaction took too long, raise transaction.timeout.ms", errkind.Conflict
	case isTransient(err):
		kind = errkind.Unavailable
	}
	e.Err = cmp.Or(kind, errkind.BadInput).Wrap(err)
	return e
}

// findTopic is like describeTopic, but treats a missing topic as a permanent error.
func (cl *client) findTopic(ctx context.Context, s *settings) (*topicInfo, error) {
	t, err := cl.describeTopic(ctx, s.topic)
	if !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return t, err
	}
	missing := s.errorf("", "topic %q does not exist", s.topic)
	missing.Err = fs.ErrNotExist
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if all, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, cl); err == nil && len(all.Topics) > 0 {
		var names []string
		for _, t := range all.Topics {
			if t.Topic != nil && !t.IsInternal {
				names = append(names, *t.Topic)
			}
		}
		if near := suggest.Nearest(s.topic, names); near != "" {
			missing.Hint = fmt.Sprintf("did you mean %q?", near)
		}
	}
	return nil, missing
}
