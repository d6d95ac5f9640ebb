package kafka

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/kafka/internal/decode"
	"github.com/rainsql/rainsql/expr/types"
)

// messageBytesNote is the custom option in which Describe records the average size of a message.
const messageBytesNote = "_message_bytes"

const defaultMessageBytes = 256

// Describe implements connector.Connector.
func (c *kafkaConnector) Describe(ctx context.Context, path string, o connect.Options) (*connector.Table, error) {
	return c.describe(ctx, path, o, nil)
}

// DescribeStream implements connector.StreamDescriber.
func (c *kafkaConnector) DescribeStream(
	ctx context.Context, path string, o connect.Options, earlier connector.Resumed,
) (*connector.Table, error) {
	return c.describe(ctx, path, o, &earlier)
}

// describe returns the description of a topic. The argument named earlier is nil unless the topic
// is read as a stream.
func (c *kafkaConnector) describe(
	ctx context.Context, path string, o connect.Options, earlier *connector.Resumed,
) (t *connector.Table, _ error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return nil, err
	}
	if o, err = resolveSourceOptions(s, o); err != nil {
		return nil, err
	}
	err = c.withClient(s, func(cl *client) error {
		b, err := cl.readBounds(ctx, s)
		if err != nil {
			return err
		}
		from := b.first
		// ignore the start option when resuming, since it may be out of range by now
		if earlier == nil || earlier.Columns == nil {
			if from, err = cl.startOffsets(ctx, s, b, o); err != nil {
				return err
			}
		}
		sample, err := cl.sample(ctx, b, from)
		if err != nil {
			return err
		}
		if t, err = c.newTable(ctx, s, o, sample, earlier); err != nil || earlier != nil {
			return err
		}
		t.Options.Splits = newSplits(b.topic, from, b.ends, messageBytes(t.Options))
		t.Size = connect.SizeOf(t.Options.Splits)
		if ends, err := cl.listOffsets(ctx, b.topic, logEnd); err == nil && cl.hasOpenTransaction(ctx, b, ends) {
			t.Notices = append(t.Notices, path+": messages after the start of an open transaction are not read")
		}
		return nil
	})
	return t, err
}

// hasOpenTransaction reports whether an open transaction still hides any messages before the given
// end offsets.
func (cl *client) hasOpenTransaction(ctx context.Context, b bounds, ends offsets) bool {
	if countOffsets(b.ends, ends) == 0 {
		return false
	}
	stable, err := cl.listOffsets(ctx, b.topic, stableEnd)
	return err == nil && countOffsets(stable, ends) > 0
}

func resolveSourceOptions(s *settings, o connect.Options) (connect.Options, error) {
	format := cmp.Or(strings.TrimSuffix(o.Format, "l"), "json") // accept "jsonl" as an alias for "json"
	if !slices.Contains(decode.Formats, format) {
		return o, s.errorf(connect.Suggest(o.Format, decode.Formats), "unknown format '%s'", o.Format)
	}
	if loss := o.Custom["on_data_loss"]; loss != "" && loss != "fail" && loss != "skip" {
		return o, s.errorf("use 'fail' or 'skip'", "invalid option on_data_loss = '%s'", loss)
	}
	if format == "csv" && len(o.Columns) == 0 {
		return o, s.errorf("list the fields in order: (columns = (name TYPE, …))",
			"the columns option is required to read CSV messages")
	}
	o.Format, o.Samples, o.Custom = formatPrefix+format, nil, maps.Clone(o.Custom)
	if o.Custom == nil {
		o.Custom = map[string]string{}
	}
	_, err := delimiterOf(s, o)
	return o, err
}

func formatOf(o connect.Options) string { return strings.TrimPrefix(o.Format, formatPrefix) }

func delimiterOf(s *settings, o connect.Options) (byte, error) {
	switch d := o.Delimiter; {
	case d == nil:
		return ',', nil
	case formatOf(o) != "csv":
		return 0, s.errorf("add format = 'csv'", "the delimiter option applies only to CSV")
	case *d == `\t`:
		return '\t', nil
	case len(*d) != 1 || strings.ContainsAny(*d, "\"\r\n"):
		return 0, s.errorf("", "the delimiter must be a single character other than a quote or a line ending")
	default:
		return (*d)[0], nil
	}
}

func messageBytes(o connect.Options) int64 {
	n, _ := strconv.ParseInt(o.Custom[messageBytesNote], 10, 64)
	return cmp.Or(max(n, 0), defaultMessageBytes)
}

// Limits on the sample from which the columns are inferred.
const (
	sampledPartitions = 16
	sampledMessages   = 2000
	sampleBytes       = 16 << 20
)

// sample reads messages from some of the partitions. It returns the first messages after the start
// position, followed by the latest messages.
func (cl *client) sample(ctx context.Context, b bounds, from offsets) (sample []*kgo.Record, _ error) {
	partitions := slices.DeleteFunc(b.topic.partitions(), func(id int32) bool {
		return b.first[id].At >= b.ends[id].At
	})
	partitions = partitions[:min(len(partitions), sampledPartitions)]
	each := int64(sampledMessages / 2 / max(1, len(partitions)))
	var first, latest []offsetRange
	for _, id := range partitions {
		start, end := max(from[id].At, b.first[id].At), b.ends[id].At
		tail := max(b.first[id].At, end-each)
		first = append(first, offsetRange{b.topic.id[:], id, start, tail})
		latest = append(latest, offsetRange{b.topic.id[:], id, tail, end})
	}
	for _, r := range append(first, latest...) {
		count, bytes := int64(0), 0
		err := cl.readRange(ctx, b.topic.name, r, func(records []*kgo.Record) error {
			for _, m := range records {
				sample, count, bytes = append(sample, cloneMessage(m)), count+1, bytes+len(m.Value)
				if count >= each || bytes >= sampleBytes/2/len(partitions) {
					return connect.ErrEnough
				}
			}
			return nil
		})
		if err != nil && !errors.Is(err, connect.ErrEnough) && !errors.Is(err, connector.ErrChanged) {
			return nil, err
		}
	}
	return sample, nil
}

func cloneMessage(m *kgo.Record) *kgo.Record {
	clone := &kgo.Record{
		Partition: m.Partition, Offset: m.Offset, Key: slices.Clone(m.Key), Value: slices.Clone(m.Value),
	}
	for _, h := range m.Headers {
		clone.Headers = append(clone.Headers, kgo.RecordHeader{Key: strings.Clone(h.Key), Value: slices.Clone(h.Value)})
	}
	return clone
}

// newTable determines the columns of a topic.
func (c *kafkaConnector) newTable(
	ctx context.Context, s *settings, o connect.Options, sample []*kgo.Record, earlier *connector.Resumed,
) (*connector.Table, error) {
	bytes := 0
	for _, m := range sample {
		bytes += len(m.Key) + len(m.Value) + 1
	}
	o.Custom[messageBytesNote] = strconv.Itoa(bytes / max(1, len(sample)))
	cfg, err := c.decodeConfig(s, o)
	if err != nil {
		return nil, err
	}
	found, err := decode.Inspect(ctx, cfg, sample)
	if err != nil {
		return nil, err
	}
	o.Reading = &connect.Reading{Schema: found.Latest}
	if earlier != nil && earlier.Reading != nil && !earlier.Edited {
		o.Reading = earlier.Reading // keep the earlier schema, because the saved columns use its field names
	}
	declared, keyType, err := splitDeclaredColumns(s, o.Columns)
	if err != nil {
		return nil, err
	}
	t := &connector.Table{Options: o, Name: s.topic}
	isResumed := earlier != nil && len(earlier.Columns) >= len(metadataColumns)
	fields, err := valueColumns(ctx, s, found, declared)
	switch {
	case isResumed && (!earlier.Edited || err != nil):
		t.Schema = earlier.Columns
	case err != nil:
		return nil, err
	default:
		t.Schema = append(metadataFor(fields, keyType), fields...)
	}
	t.Hidden = t.Schema[:len(metadataColumns)].Names()
	if formatOf(o) == "debezium" && len(o.Key) == 0 {
		t.Key = []string{t.Schema[keyColumn].Name}
	}
	if len(t.Key)+len(o.Key) > 0 {
		t.Deleted = t.Schema[deletedColumn].Name
	}
	return t, nil
}

// splitDeclaredColumns separates the type of the _key column from the other declared columns.
func splitDeclaredColumns(s *settings, columns types.Schema) (rest types.Schema, key types.Type, _ error) {
	key = types.STRING
	for _, c := range columns {
		switch {
		case c.Name != metadataColumns[keyColumn].Name:
			rest = append(rest, c)
		case c.Type.Kind != types.String && c.Type.Kind != types.Bytes:
			return nil, key, s.errorf("use CAST in the query", "the _key column must be STRING or BYTES")
		default:
			key = c.Type
		}
	}
	return rest, key, nil
}

// valueColumns returns the columns of the message values. A declared column either overrides the
// type of a detected column or adds a new column.
func valueColumns(
	ctx context.Context, s *settings, found decode.Findings, declared types.Schema,
) (types.Schema, error) {
	fields := slices.Clone(found.Columns)
	if len(found.Objects) > 0 {
		src, err := json.OpenLines(ctx, found.Objects, s.url, connect.Options{OnError: "skip"})
		if err != nil && !errors.Is(err, connect.ErrEmpty) {
			return nil, err
		} else if err == nil {
			fields = src.Schema()
			_ = src.Close() // the input is in memory
		}
	}
	for _, c := range declared {
		if i, ok, _ := fields.Index(c.Name); ok {
			fields[i].Type = c.Type
		} else {
			fields = append(fields, c)
		}
	}
	switch {
	case len(fields) > 0:
		return fields, nil
	case found.Invalid != nil:
		hint := "set the format option to one of " + strings.Join(decode.Formats, ", ")
		if e, ok := errors.AsType[*decode.InvalidError](found.Invalid); ok {
			hint = cmp.Or(e.Hint, hint)
		}
		return nil, s.errorf(hint, "cannot determine the columns: %v", found.Invalid)
	}
	return nil, s.errorf("declare them with (columns = (name TYPE, …))",
		"cannot determine the columns, because the topic has no messages")
}
