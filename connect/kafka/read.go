package kafka

import (
	"bytes"
	"cmp"
	"context"
	stdjson "encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sort"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/kafka/internal/decode"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Open implements connector.Connector.
func (c *kafkaConnector) Open(_ context.Context, path string, o connect.Options) (connect.Source, error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return nil, err
	}
	cfg, err := c.decodeConfig(s, o)
	if err != nil {
		return nil, err
	}
	policy, err := o.ErrorPolicy()
	if err != nil {
		return nil, err
	}
	if !hasMetadataColumns(o.KnownColumns) {
		return nil, errkind.Internal.New("internal: the plan lacks the metadata columns of a topic")
	}
	read := func(
		ctx context.Context, split connect.TableSplit, scan connect.Scan, stats *connect.Stats,
	) iter.Seq2[*connect.Batch, error] {
		return func(yield func(*connect.Batch, error) bool) {
			r := &reader{
				ctx: ctx, url: s.url, options: o, policy: policy, scan: scan, stats: stats, yield: yield,
				decoder: decode.New(cfg), isKeyed: len(o.Key) > 0 || cfg.Format == "debezium",
			}
			if err := c.readSplit(s, split, r); err != nil && !r.isStopped {
				yield(nil, err)
			}
		}
	}
	return connector.NewSource(o.KnownColumns, o.Splits, read), nil
}

func (c *kafkaConnector) readSplit(s *settings, split connect.TableSplit, r *reader) error {
	var offsets offsetRange
	if err := stdjson.Unmarshal(split.Data, &offsets); err != nil || offsets.From >= offsets.To {
		return err
	}
	return c.withClient(s, func(cl *client) error {
		if err := cl.readRange(r.ctx, s.topic, offsets, r.convert); !r.isStopped {
			return err
		}
		return nil
	})
}

// A reader converts the messages of a split to batches.
type reader struct {
	ctx     context.Context
	url     string
	options connect.Options
	policy  connect.OnError
	isKeyed bool
	scan    connect.Scan
	stats   *connect.Stats
	decoder *decode.Decoder

	yield     func(*connect.Batch, error) bool
	isStopped bool // the consumer needs no more batches

	lines []byte // the rows of the current messages, as JSON Lines
	rows  []row
}

// A row identifies one line in reader.lines. A message normally has one row.
type row struct {
	*kgo.Record
	start     int64  // offset in reader.lines
	key       []byte // the value of the _key column
	isDeleted bool
}

// convert converts the given messages and yields their rows.
func (r *reader) convert(records []*kgo.Record) error {
	for some := range slices.Chunk(records, maxConvertedMessages) {
		if err := r.convertChunk(some); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) convertChunk(records []*kgo.Record) error {
	size := len(records)
	for _, m := range records {
		size += len(m.Value)
	}
	r.lines, r.rows = slices.Grow(r.lines[:0], size), slices.Grow(r.rows[:0], len(records))
	readsKey := slices.ContainsFunc(r.scan.Columns, func(c connect.Column) bool { return c.Index == keyColumn })
	for _, m := range records {
		lines, rows := len(r.lines), len(r.rows)
		err := r.add(m, readsKey)
		if invalid, ok := errors.AsType[*decode.InvalidError](err); ok {
			r.lines, r.rows = r.lines[:lines], r.rows[:rows]
			err = r.handleInvalid(m, invalid)
		}
		if err != nil {
			return err
		}
	}
	if len(r.rows) == 0 {
		return nil
	}
	return r.parse()
}

// maxConvertedMessages keeps the intermediate form of the messages small enough for the CPU's
// cache.
const maxConvertedMessages = 4096

// add appends the rows of a message.
func (r *reader) add(m *kgo.Record, readsKey bool) (err error) {
	key := m.Key
	if readsKey && r.options.KnownColumns[keyColumn].Type.Kind == types.String {
		if key, err = r.decoder.Key(r.ctx, m); err != nil {
			return err
		}
		if !utf8.Valid(key) {
			return &decode.InvalidError{Msg: "the key is not valid UTF-8", Hint: "add (columns = (_key BYTES))"}
		}
	}
	return r.decoder.Rows(r.ctx, m, func(object []byte, isDeleted bool) {
		r.rows = append(r.rows, row{m, int64(len(r.lines)), key, isDeleted})
		r.lines = append(append(r.lines, object...), '\n')
	})
}

// handleInvalid applies the error policy to a message that cannot be decoded.
func (r *reader) handleInvalid(m *kgo.Record, invalid *decode.InvalidError) error {
	switch {
	case r.policy == connect.Fail:
		return r.locate(m, &connect.Error{Msg: invalid.Msg, Hint: cmp.Or(invalid.Hint, skipHint)})
	case r.policy == connect.Nullify && !r.isKeyed:
		// this excludes keyed tables, where a row with a NULL key would replace other such rows
		r.stats.Nulled++
		r.rows = append(r.rows, row{Record: m, start: int64(len(r.lines)), key: bytes.ToValidUTF8(m.Key, nil)})
		r.lines = append(r.lines, "{}\n"...)
	default:
		r.stats.Skipped++
		r.reject(m, invalid.Msg)
	}
	return nil
}

const skipHint = "use REJECTS INTO or on_error = 'skip' to skip such messages"

func (r *reader) reject(m *kgo.Record, reason string) {
	if r.scan.Reject != nil {
		r.scan.Reject(connect.Reject{
			File: partitionName(m.Topic, m.Partition), Offset: m.Offset, Text: m.Value, Reason: reason,
		})
	}
}

// locate returns an error that names the position of a message.
func (r *reader) locate(m *kgo.Record, e *connect.Error) error {
	return &connect.Error{
		File: r.url, Msg: fmt.Sprintf("partition %d, offset %d: %s", m.Partition, m.Offset, e.Reason()), Hint: e.Hint,
		Err: errkind.InvalidText.New(e.Msg),
	}
}

// parse builds the columns of the current rows.
func (r *reader) parse() (err error) {
	o := connect.Options{OnError: r.options.OnError}
	o.KnownColumns, o.TimeZone = r.options.KnownColumns[len(metadataColumns):], r.options.TimeZone
	// A bounded query that selects all columns fails if a message has a field that was not sampled.
	o.FixedColumns = r.options.FixedColumns
	src, err := json.OpenLines(r.ctx, r.lines, r.url, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	lines, err := src.Open(r.ctx, connect.Split{Length: int64(len(r.lines))}, r.valueScan())
	if err != nil {
		return err
	}
	defer func() {
		stats := lines.Stats()
		r.stats.Skipped, r.stats.Nulled = r.stats.Skipped+stats.Skipped, r.stats.Nulled+stats.Nulled
		err = errors.Join(err, lines.Close())
	}()
	for rest := r.rows; ; {
		b, err := lines.Next()
		if e, ok := errors.AsType[*connect.Error](err); ok && e.Line > 0 && e.Line <= int64(len(r.rows)) {
			return r.locate(r.rows[e.Line-1].Record, e)
		} else if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		} else if b.Rows == 0 {
			continue
		}
		var rows []row
		rows, rest = keptRows(rest, vec.Values[int64](b.Columns[0]))
		if r.isStopped = !r.yield(r.withMetadata(b, rows), nil); r.isStopped {
			return connect.ErrEnough
		}
	}
}

// valueScan returns the scan that is used to read the JSON lines. The first column of that scan
// identifies the line.
func (r *reader) valueScan() connect.Scan {
	scan := connect.Scan{
		Columns: []connect.Column{{Index: -1, Pseudo: connect.PseudoOffset}},
		All:     r.scan.All, BatchRows: r.scan.BatchRows, Alloc: r.scan.Alloc,
	}
	for _, c := range r.scan.Columns {
		if c.Index >= len(metadataColumns) {
			scan.Columns = append(scan.Columns, connect.Column{Index: c.Index - len(metadataColumns)})
		}
	}
	if r.scan.Reject != nil {
		scan.Reject = func(line connect.Reject) {
			i := sort.Search(len(r.rows), func(i int) bool { return r.rows[i].start > line.Offset })
			r.reject(r.rows[i-1].Record, line.Reason)
		}
	}
	return scan
}

// keptRows returns the rows whose lines start at the given offsets. It also returns the remaining
// rows that come after the last of them.
func keptRows(rows []row, starts []int64) (kept, rest []row) {
	if n := len(starts); rows[n-1].start == starts[n-1] {
		return rows[:n], rows[n:]
	}
	for _, start := range starts {
		for rows[0].start < start {
			rows = rows[1:]
		}
		kept, rows = append(kept, rows[0]), rows[1:]
	}
	return kept, rows
}

// withMetadata converts a batch that was read with valueScan to a batch with the columns that the
// reader's scan requests.
func (r *reader) withMetadata(values *connect.Batch, rows []row) *connect.Batch {
	values.Columns[0].Release()
	b, next := &connect.Batch{Rows: values.Rows, Columns: make([]arrow.Array, len(r.scan.Columns))}, values.Columns[1:]
	for i, c := range r.scan.Columns {
		switch {
		case c.Pseudo == connect.PseudoOffset:
			b.Columns[i] = buildNumbers(r.scan.Alloc, rows, func(r row) int64 { return r.Offset })
		case c.Index >= len(metadataColumns):
			b.Columns[i], next = next[0], next[1:]
		case c.Index >= 0:
			b.Columns[i] = buildMetadata(r.scan.Alloc, c.Index, r.options.KnownColumns[c.Index].Type, rows)
		}
	}
	return b
}
