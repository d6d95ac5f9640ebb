package engine_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"iter"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// This file implements a complete connector that is not file-based, using only exported APIs. The
// table counter://NAME contains the numbers 0, 1, 2, … in two partitions, even and odd, and grows
// under the test's control. Number n has an event time of n seconds. The connector also records the
// numbers written to it.

func init() {
	registry.Register(&connector.Driver{
		Schemes:       []string{"counter"},
		Capabilities:  connector.Capabilities{Shared: true},
		SourceOptions: []string{"scale"},
		New:           func(external.Access) connector.Connector { return counterConnector{} },
	})
}

// counters simulates the remote system. It maps each URL to a *counter.
var counters sync.Map

type counter struct {
	size  atomic.Int64
	ended atomic.Bool

	mu        sync.Mutex
	written   []int64
	delivered map[string]int64 // the last sequence number of each stream
	loseReply bool             // makes the next commit take effect but return an error
}

func findCounter(url string) (*counter, error) {
	c, ok := counters.Load(url)
	if !ok {
		return nil, &connect.Error{File: url, Msg: "no such counter", Err: fs.ErrNotExist}
	}
	return c.(*counter), nil
}

var counterSchema = types.Schema{{Name: "n", Type: types.INT}, {Name: "at", Type: types.TIMESTAMP}}

type counterConnector struct{}

// A counterSplit contains every second number in [From, To).
type counterSplit struct{ From, To int64 }

func counterSplits(from, to int64) (list []connect.TableSplit) {
	for first := from; first < min(from+2, to); first++ {
		data, _ := json.Marshal(counterSplit{first, to})
		list = append(list, connect.TableSplit{Partition: []string{"even", "odd"}[first%2], Data: data})
	}
	return list
}

func (counterConnector) Describe(_ context.Context, url string, o connect.Options) (*connector.Table, error) {
	c, err := findCounter(url)
	if err != nil {
		return nil, err
	}
	o.Format, o.Splits = "counter", counterSplits(0, c.size.Load())
	return &connector.Table{Options: o, Schema: counterSchema, Size: 16 * c.size.Load()}, nil
}

func (counterConnector) Open(_ context.Context, _ string, o connect.Options) (connect.Source, error) {
	scale, err := strconv.ParseInt(cmp.Or(o.Custom["scale"], "1"), 10, 64)
	if err != nil {
		return nil, err
	}
	read := func(
		_ context.Context, split connect.TableSplit, scan connect.Scan, _ *connect.Stats,
	) iter.Seq2[*connect.Batch, error] {
		return func(yield func(*connect.Batch, error) bool) {
			var s counterSplit
			if err := json.Unmarshal(split.Data, &s); err != nil {
				yield(nil, err)
				return
			}
			numbers := array.NewInt64Builder(scan.Alloc)
			defer numbers.Release()
			times := array.NewTimestampBuilder(scan.Alloc, types.TIMESTAMP.Arrow().(*arrow.TimestampType))
			defer times.Release()
			for n := s.From; n < s.To; n += 2 {
				numbers.Append(n * scale)
				times.Append(arrow.Timestamp(n * 1e6))
				if rows := numbers.Len(); rows == scan.BatchRows || n+2 >= s.To {
					if !yield(selectColumns(scan, rows, numbers.NewArray(), times.NewArray()), nil) {
						return
					}
				}
			}
		}
	}
	return connector.NewSource(counterSchema, o.Splits, read), nil
}

func selectColumns(scan connect.Scan, rows int, all ...arrow.Array) *connect.Batch {
	defer vec.ReleaseAll(all)
	b := &connect.Batch{Rows: rows, Columns: make([]arrow.Array, len(scan.Columns))}
	for i, c := range scan.Columns {
		if c.Pseudo == "" {
			b.Columns[i] = all[c.Index]
			b.Columns[i].Retain()
		}
	}
	return b
}

func (counterConnector) Follow(_ context.Context, r connector.FollowRequest) (connector.Follower, error) {
	c, err := findCounter(r.Path)
	if err != nil {
		return nil, err
	}
	f := &counterFollower{counter: c}
	if r.FromEnd {
		f.at = c.size.Load()
	} else if r.From != nil {
		err = json.Unmarshal(r.From, &f.at)
	}
	return f, err
}

type counterFollower struct {
	*counter
	at, next int64
	polled   bool
}

func (f *counterFollower) Next(context.Context) ([]connect.TableSplit, error) {
	ended := f.polled && f.ended.Load() // never end on the first poll, so that FOLLOW FROM END can write a checkpoint
	f.polled = true
	if f.next = f.size.Load(); f.next == f.at && ended {
		return nil, io.EOF
	}
	return counterSplits(f.at, f.next), nil
}

func (f *counterFollower) Advance()                              { f.at = f.next }
func (f *counterFollower) Position() (connector.Position, error) { return json.Marshal(f.at) }
func (f *counterFollower) Wait(ctx context.Context) error {
	time.Sleep(time.Millisecond)
	return ctx.Err()
}
func (f *counterFollower) Lag() (int64, int) { return 16 * (f.size.Load() - f.at), 2 }
func (f *counterFollower) Close() error      { return nil }

func (counterConnector) CheckTarget(url string, o connect.Options, _ types.Schema) (connect.Options, error) {
	_, err := findCounter(url)
	return o, err
}

func (counterConnector) NewSink(
	_ context.Context, url string, _ types.Schema, o connect.Options,
) (connect.Sink, error) {
	c, err := findCounter(url)
	return &counterSink{counter: c, delivery: o.Delivery}, err
}

func (counterConnector) LastDelivery(_ context.Context, url string, _ connect.Options, stream string) (int64, error) {
	c, err := findCounter(url)
	if err != nil {
		return 0, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.delivered[stream], nil
}

type counterSink struct {
	*counter
	delivery *connect.Delivery
	rows     []int64
}

func (s *counterSink) Write(cols []arrow.Array, _ int) error {
	s.rows = append(s.rows, cols[0].(*array.Int64).Int64Values()...)
	return nil
}

var errLostReply = errors.New("the reply was lost")

func (s *counterSink) Commit() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.delivery; d != nil {
		if d.Previous != s.delivered[d.Stream] {
			return errkind.Conflict.New("another writer has delivered rows")
		}
		s.delivered[d.Stream] = d.Sequence
	}
	s.written = append(s.written, s.rows...)
	if s.loseReply {
		s.loseReply = false
		return errLostReply
	}
	return nil
}

func (s *counterSink) Abort() error { return nil }
func (s *counterSink) Bytes() int64 { return 0 }
