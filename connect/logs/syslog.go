package logs

import (
	"bytes"
	"strconv"
	"time"

	"github.com/rainsql/rainsql/expr/types"
)

var syslogColumns = types.Schema{
	{Name: "time", Type: types.TIMESTAMP}, {Name: "host", Type: types.STRING}, {Name: "app", Type: types.STRING},
	{Name: "pid", Type: types.INT},
	{Name: "facility", Type: types.INT}, {Name: "severity", Type: types.INT}, {Name: "message", Type: types.STRING},
}

// syslog parses RFC 5424 lines, and RFC 3164 lines as they appear in log files, with either the
// traditional or an ISO 8601 timestamp.
type syslog struct{ now time.Time }

func (s *syslog) line(dst, line []byte) ([]byte, bool) {
	dst = append(dst, '{')
	priority := -1
	if line[0] == '<' {
		end := bytes.IndexByte(line, '>')
		if end < 0 || end > 4 {
			return dst, false
		}
		var err error
		if priority, err = strconv.Atoi(string(line[1:end])); err != nil {
			return dst, false
		}
		line = line[end+1:]
	}
	modern := bytes.HasPrefix(line, []byte("1 ")) && priority >= 0
	if modern {
		line = line[2:]
	}
	at, rest, ok := s.time(line)
	if !ok {
		return dst, false
	}
	host, rest, ok := bytes.Cut(rest, blank)
	if !ok {
		return dst, false
	}
	var app, pid []byte
	if modern {
		app, rest, _ = bytes.Cut(rest, blank)
		pid, rest, _ = bytes.Cut(rest, blank)
		_, rest, _ = bytes.Cut(rest, blank) // skip the message ID
		rest = bytes.TrimPrefix(rest, []byte("- "))
	} else if tag, behind, ok := bytes.Cut(rest, []byte(": ")); ok && bytes.IndexByte(tag, ' ') < 0 {
		app, rest = tag, behind
		if open := bytes.IndexByte(tag, '['); open > 0 && tag[len(tag)-1] == ']' {
			app, pid = tag[:open], tag[open+1:len(tag)-1]
		}
	}
	dst = member(dst, "time", at.UTC().AppendFormat(nil, time.RFC3339Nano))
	dst = member(dst, "host", host)
	dst = member(dst, "app", app)
	dst = numberMember(dst, "pid", pid)
	if priority >= 0 {
		dst = numberMember(dst, "facility", strconv.AppendInt(nil, int64(priority/8), 10))
		dst = numberMember(dst, "severity", strconv.AppendInt(nil, int64(priority%8), 10))
	}
	return append(member(dst, "message", rest), '}'), true
}

// time parses the timestamp at the start of a line. An RFC 3164 timestamp has no year, so it is
// assumed to be within the last twelve months.
func (s *syslog) time(line []byte) (at time.Time, rest []byte, ok bool) {
	if len(line) > 16 && line[0] >= 'A' {
		at, err := time.ParseInLocation(time.Stamp, string(line[:15]), time.UTC)
		if err != nil || line[15] != ' ' {
			return at, nil, false
		}
		at = at.AddDate(s.now.Year(), 0, 0)
		if at.After(s.now.AddDate(0, 0, 1)) {
			at = at.AddDate(-1, 0, 0)
		}
		return at, line[16:], true
	}
	when, rest, _ := bytes.Cut(line, blank)
	at, err := time.Parse(time.RFC3339Nano, string(when))
	return at, rest, err == nil
}
