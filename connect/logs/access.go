package logs

import (
	"bytes"
	"time"

	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

var accessColumns = types.Schema{
	{Name: "ip", Type: types.STRING}, {Name: "ident", Type: types.STRING}, {Name: "user", Type: types.STRING},
	{Name: "time", Type: types.TIMESTAMP},
	{Name: "method", Type: types.STRING}, {Name: "path", Type: types.STRING}, {Name: "protocol", Type: types.STRING},
	{Name: "status", Type: types.INT}, {Name: "bytes", Type: types.INT}, {Name: "referer", Type: types.STRING},
	{Name: "agent", Type: types.STRING},
}

// accessLine parses a line in the combined log format of Apache and nginx, or in the common log
// format, which ends before the referer:
//
//	1.2.3.4 - anna [05/Jan/2026:10:00:00 +0100] "GET /a HTTP/1.1" 200 512 "https://example.org/" "curl/8"
func accessLine(dst, line []byte) ([]byte, bool) {
	ip, rest, _ := bytes.Cut(line, blank)
	ident, rest, _ := bytes.Cut(rest, blank)
	user, rest, _ := bytes.Cut(rest, []byte(" ["))
	when, rest, ok := bytes.Cut(rest, []byte("] \""))
	if !ok { // ok is also false if an earlier separator is missing
		return dst, false
	}
	at, err := time.Parse("02/Jan/2006:15:04:05 -0700", string(when))
	request, rest, ok := quoted(rest)
	if err != nil || !ok || len(rest) < 4 || rest[0] != ' ' {
		return dst, false
	}
	status, rest, _ := bytes.Cut(rest[1:], blank)
	size, rest, _ := bytes.Cut(rest, blank)
	if len(status) != 3 {
		return dst, false
	}
	dst = member(append(dst, '{'), "ip", ip)
	dst = member(dst, "ident", ident)
	dst = member(dst, "user", user)
	dst = member(dst, "time", at.UTC().AppendFormat(nil, time.RFC3339))
	dst = appendRequest(dst, request)
	dst = numberMember(dst, "status", status)
	dst = numberMember(dst, "bytes", size)
	for _, key := range []string{"referer", "agent"} {
		if len(rest) == 0 || rest[0] != '"' {
			break
		}
		var value []byte
		if value, rest, ok = quoted(rest[1:]); !ok {
			return dst, false
		}
		dst = member(dst, key, value)
		rest = bytes.TrimPrefix(rest, blank)
	}
	return append(dst, '}'), true
}

// IsAccess reports whether the line at the given offset is an access log entry.
func IsAccess(in scan.Input, at int64) bool {
	const enough = 8 << 10
	head := make([]byte, enough)
	n, _ := in.ReadAt(head, at) // a read error is reported later, when the file is scanned
	line, _, whole := bytes.Cut(head[:n], []byte{'\n'})
	_, ok := accessLine(nil, bytes.TrimSuffix(line, []byte{'\r'}))
	return ok && (whole || n < enough)
}

var blank = []byte{' '}

// appendRequest splits a request line such as "GET /a HTTP/1.1". Any other text is stored as the
// path.
func appendRequest(dst, request []byte) []byte {
	first, last := bytes.IndexByte(request, ' '), bytes.LastIndexByte(request, ' ')
	if first <= 0 || first == last || !bytes.HasPrefix(request[last+1:], []byte("HTTP/")) {
		return member(dst, "path", request)
	}
	dst = member(dst, "method", request[:first])
	dst = member(dst, "path", request[first+1:last])
	return member(dst, "protocol", request[last+1:])
}

// quoted reads text up to the closing quote and decodes the escapes \" \\
// \r and \xNN.
func quoted(b []byte) (value, rest []byte, ok bool) {
	end := bytes.IndexAny(b, `"\`)
	if end < 0 {
		return nil, nil, false
	}
	if b[end] == '"' {
		return b[:end], b[end+1:], true
	}
	value = append(value, b[:end]...)
	for i := end; i < len(b); i++ {
		switch {
		case b[i] == '"':
			return value, b[i+1:], true
		case b[i] != '\\' || i+1 == len(b):
			value = append(value, b[i])
			continue
		}
		i++
		switch b[i] {
		case 'n':
			value = append(value, '\n')
		case 't':
			value = append(value, '\t')
		case 'r':
			value = append(value, '\r')
		case 'x':
			if high, low := hex(b, i+1), hex(b, i+2); high < 16 && low < 16 {
				value = append(value, high<<4|low)
				i += 2
				continue
			}
			value = append(value, '\\', 'x')
		default:
			value = append(value, b[i])
		}
	}
	return nil, nil, false
}

// hex returns the value of the hexadecimal digit b[i], or 255 if there is none.
func hex(b []byte, i int) byte {
	if i >= len(b) {
		return 255
	}
	switch c := b[i] | 0x20; {
	case b[i]-'0' <= 9:
		return b[i] - '0'
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10
	}
	return 255
}
