package kafka

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A sink writes messages in a transaction. A large delivery of a stream is split into several
// transactions, because each must end before the transaction timeout.
type sink struct {
	ctx       context.Context
	connector *kafkaConnector
	settings  *settings
	encoder   *encoder
	producer  *producer         // nil after Commit or Abort
	outage    *outageDetector   // the producer's outage detector
	delivery  *connect.Delivery // nil for a bounded query

	rows, bytes int64 // the rows and bytes that Write has received
	skipped     int64 // leading rows that an earlier attempt has committed

	skipsRows   bool
	refused     int64
	lastRefusal error

	// The remaining fields belong to the open transaction.
	began       time.Time // zero if no transaction is open
	transaction context.Context
	cancel      context.CancelFunc
	failure     atomic.Pointer[error] // the first error of any message
}

// NewSink implements connector.Writer.
func (c *kafkaConnector) NewSink(
	ctx context.Context, path string, schema types.Schema, o connect.Options,
) (connect.Sink, error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return nil, err
	}
	out := &sink{ctx: ctx, connector: c, settings: s, delivery: o.Delivery, skipsRows: o.OnError == "skip"}
	if out.encoder, err = newEncoder(s, schema, o); err != nil {
		return nil, err
	}
	if o.Delivery == nil {
		out.producer, err = newProducer(ctx, s, o, "rainsql-query-"+rand.Text(), queryTransactionTimeout)
	} else if out.producer, err = c.streamProducer(ctx, s, o, o.Delivery.Stream); err == nil {
		if out.skipped = out.producer.delivered.Rows; out.producer.delivered.Epoch != o.Delivery.Previous {
			out.producer.Close()
			err = errkind.Conflict.New("another instance of this query has written to the topic")
		}
	}
	if err != nil {
		return nil, s.explain(err)
	}
	out.outage = &out.producer.outage
	return out, nil
}

// Write implements connect.Sink.
func (s *sink) Write(cols []arrow.Array, rows int) error {
	from := int(min(int64(rows), max(0, s.skipped-s.rows)))
	messages, err := s.encoder.encode(s.settings.topic, cols, from, rows)
	if s.rows += int64(rows); err != nil || len(messages) == 0 {
		return err
	}
	if err := s.begin(); err != nil {
		return s.settings.explain(err)
	}
	done := s.recordResult
	for i := range messages {
		if err := s.producer.checkSize(&messages[i]); err != nil && s.skipsRows {
			s.refused, s.lastRefusal = s.refused+1, err
			continue
		} else if err != nil {
			return s.settings.explain(err)
		}
		s.bytes += int64(len(messages[i].Key) + len(messages[i].Value))
		s.producer.Produce(s.transaction, &messages[i], done)
	}
	waited := s.producer.waitForRoom(s.transaction)
	err = cmp.Or(s.firstFailure(), waited)
	if err == nil && s.delivery != nil && time.Since(s.began) > s.producer.timeout/4 {
		err = s.commit(deliveryRecord{Epoch: s.delivery.Previous, Rows: s.rows})
	}
	return s.settings.explain(err)
}

func (s *sink) begin() error {
	if !s.began.IsZero() {
		return nil
	}
	s.began = time.Now()
	// The broker aborts the transaction at this deadline, so there is no point in waiting longer.
	s.transaction, s.cancel = context.WithTimeoutCause(s.ctx, s.producer.timeout, errkind.Unavailable.Errorf(
		"the transaction did not finish within transaction.timeout.ms (%v)", s.producer.timeout))
	if s.delivery != nil { // detect outages only for a stream, because only a stream retries
		s.transaction = s.outage.watch(s.transaction)
	}
	return s.producer.BeginTransaction()
}

func (s *sink) recordResult(_ *kgo.Record, err error) {
	if err != nil {
		s.failure.CompareAndSwap(nil, new(err))
	} else {
		s.outage.written.Add(1)
	}
}

func (s *sink) firstFailure() error {
	if err := s.failure.Load(); err != nil && s.transaction.Err() == nil {
		return *err
	}
	return context.Cause(s.transaction)
}

// commit commits the open transaction, after checking the result of every message. For a stream,
// the transaction also records the given progress.
func (s *sink) commit(progress deliveryRecord) error {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.cancel()
	if s.delivery != nil {
		s.producer.Produce(s.transaction, progress.message(s.delivery.Stream), s.recordResult)
	}
	flushed := s.producer.Flush(s.transaction)
	if err := cmp.Or(s.firstFailure(), flushed); err != nil {
		return err
	}
	if err := s.producer.EndTransaction(s.transaction, kgo.TryCommit); err != nil {
		e := s.settings.errorf("", "the transaction may or may not have been committed: %v", err)
		e.Err = errkind.OutcomeUnknown.Wrap(err)
		return e
	}
	s.began, s.producer.delivered = time.Time{}, progress
	return nil
}

// Commit implements connect.Sink.
func (s *sink) Commit() error {
	if s.delivery == nil {
		if err := s.commit(deliveryRecord{}); err != nil {
			return s.settings.explain(err)
		}
		s.producer.waitUntilReadable(s.ctx, s.settings.topic)
		s.producer.Close()
		s.producer = nil
		return nil
	}
	if s.rows < s.skipped {
		return errors.New("the outbox contains fewer rows than the topic has already received from it")
	}
	if err := s.commit(deliveryRecord{Epoch: s.delivery.Sequence}); err != nil {
		return s.settings.explain(err)
	}
	s.connector.producers.Put(producerKey(s.settings, s.delivery.Stream), s.producer)
	s.producer = nil
	return nil
}

// abortTimeout limits how long to try to abort a transaction. A transaction that is left open hides
// later messages from consumers until it times out.
const abortTimeout = 5 * time.Second

// Abort implements connect.Sink.
func (s *sink) Abort() error {
	if s.producer == nil {
		return nil
	}
	if !s.began.IsZero() {
		s.cancel()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), abortTimeout)
		defer cancel()
		if s.producer.AbortBufferedRecords(ctx) == nil {
			// if this fails, the broker eventually aborts the transaction
			_ = s.producer.EndTransaction(ctx, kgo.TryAbort)
		}
	}
	s.producer.Close()
	s.producer = nil
	return nil
}

// SkippedRows implements connector.RowSkipper.
func (s *sink) SkippedRows() (int64, error) { return s.refused, s.lastRefusal }

// Bytes implements connect.Sink.
func (s *sink) Bytes() int64 { return s.bytes }
