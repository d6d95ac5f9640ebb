package shippedlogs

import (
	"strconv"
	"time"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/logline"
)

// Schema lists the columns of system.logs. Most of them are keys in the stored rows. The node and
// file columns come from the file name, and the columns "text" through "duration" are derived from
// message and fields at read time.
var Schema = types.Schema{
	{Name: "time", Type: types.TIMESTAMP},
	{Name: "level", Type: types.STRING},
	{Name: "node", Type: types.STRING},
	{Name: "file", Type: types.STRING},
	{Name: "line", Type: types.INT},
	{Name: "message", Type: types.STRING},
	{Name: "fields", Type: types.STRING},
	{Name: "text", Type: types.STRING},
	{Name: "service", Type: types.STRING},
	{Name: "address", Type: types.STRING},
	{Name: "method", Type: types.STRING},
	{Name: "path", Type: types.STRING},
	{Name: "status", Type: types.INT},
	{Name: "bytes", Type: types.INT},
	{Name: "duration", Type: types.FLOAT},
	{Name: "arrived", Type: types.TIMESTAMP},
}

// A Row is a log line in the form in which it is shipped.
type Row struct {
	Number  int64     // 1-based line number
	Arrived time.Time // time at which the line was shipped; zero if unknown
	logline.Line
}

// Append appends r as one line of JSON.
func (r Row) Append(to []byte) []byte {
	to = append(to, `{"time":"`...)
	to = appendTime(to, r.Time.UTC())
	to = append(to, '"')
	if r.Level != "" {
		to = logline.AppendText(append(to, `,"level":`...), r.Level)
	}
	to = strconv.AppendInt(append(to, `,"line":`...), r.Number, 10)
	to = logline.AppendText(append(to, `,"message":`...), r.Message)
	if r.Fields != nil {
		to = append(append(to, `,"fields":`...), r.Fields...)
	}
	if !r.Arrived.IsZero() {
		to = append(appendTime(append(to, `,"arrived":"`...), r.Arrived.UTC()), '"')
	}
	return append(to, '}', '\n')
}

// TruncateTime converts t to UTC and truncates it to microseconds, the precision of a stored row.
func TruncateTime(t time.Time) time.Time { return time.UnixMicro(t.UnixMicro()).UTC() }

// appendTime formats the UTC time t as 2006-01-02T15:04:05.000000Z. It avoids Time.AppendFormat,
// which would take a quarter of the total shipping time.
func appendTime(to []byte, t time.Time) []byte {
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	for _, part := range [...]struct {
		n, digits int
		then      byte
	}{
		{year, 4, '-'}, {int(month), 2, '-'}, {day, 2, 'T'}, {hour, 2, ':'}, {minute, 2, ':'}, {second, 2, '.'},
		{t.Nanosecond() / 1000, 6, 'Z'},
	} {
		at := len(to) + part.digits
		to = append(to, "000000"[:part.digits]...)
		for n := part.n; n > 0; n /= 10 {
			at--
			to[at] = byte('0' + n%10)
		}
		to = append(to, part.then)
	}
	return to
}
