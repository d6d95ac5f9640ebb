package logline

import (
	"bytes"
	"strconv"
	"strings"
	"time"
)

// Access holds the details of one request from an access log. Missing fields are nil or -1.
type Access struct {
	Address, Method, Path []byte
	Status, Bytes         int64
	Seconds               float64
}

// noAccess is an Access with all fields missing.
var noAccess = Access{Status: -1, Bytes: -1, Seconds: -1}

// ParseAccess parses a line of an access log. It supports the common and combined formats of Apache
// and nginx, the HAProxy HTTP format, and JSON or logfmt with common field names. The result may
// alias the arguments.
func ParseAccess(message, fields []byte) Access {
	if len(fields) > 0 {
		return accessOfFields(fields)
	}
	open := accessTimeStart(message)
	if open <= 0 { // fast path: most lines are not from an access log
		return noAccess
	}
	end := bytes.IndexByte(message[open:], ']')
	if end < 0 {
		return noAccess
	}
	before, rest := bytes.TrimRight(message[:open], " "), message[open+end:]
	if bytes.HasPrefix(rest, []byte(`] "`)) {
		a := noAccess
		var more []byte
		a.Address, more, _ = bytes.Cut(before, []byte{' '})
		// the line starts with the virtual host name
		if next, _, _ := bytes.Cut(more, []byte{' '}); len(next) > 1 && isAddress(next) {
			a.Address = next
		}
		rest = a.parseRequest(rest[len(`] "`):])
		a.Status, rest = leadingNumber(rest)
		if a.Bytes, rest = leadingNumber(rest); a.Bytes < 0 {
			rest = bytes.TrimPrefix(rest, []byte("- ")) // the size is "-" for a response without a body
		}
		a.Seconds = a.parseDuration(rest)
		return a.orNoAccess()
	}
	if bytes.HasPrefix(rest, []byte("] ")) {
		return parseHAProxy(before[bytes.LastIndexByte(before, ' ')+1:], rest[len("] "):])
	}
	return noAccess
}

// accessTimeStart returns the offset of an access log timestamp such as [22/Dec/2026:01:02:03, or
// -1 if the line has none.
func accessTimeStart(line []byte) int {
	line = line[:min(len(line), searchedBytes)]
	for at := 0; ; at++ {
		next := bytes.IndexByte(line[at:], '[')
		if at += next; next < 0 || at+len("[22/Dec/") > len(line) {
			return -1
		}
		if line[at+3] == '/' && line[at+7] == '/' {
			return at
		}
	}
}

// isAddress reports whether text looks like an IP address.
func isAddress(text []byte) bool {
	for _, c := range text {
		if !isDigit(c) && c != '.' && c != ':' && (c|0x20 < 'a' || c|0x20 > 'f') {
			return false
		}
	}
	return bytes.IndexByte(text, '.') > 0 || bytes.IndexByte(text, ':') >= 0
}

// parseRequest parses METHOD PATH PROTOCOL and the closing quote, and returns the rest of text.
func (a *Access) parseRequest(text []byte) (rest []byte) {
	end := 0
	for end < len(text) && text[end] != '"' {
		if text[end] == '\\' {
			end++
		}
		end++
	}
	end = min(end, len(text))
	line := text[:end]
	method, path, ok := bytes.Cut(line, []byte{' '})
	if !ok || len(bytes.TrimRight(method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-")) > 0 {
		a.Path = line // not a valid request line
	} else {
		a.Method = method
		a.Path, _, _ = bytes.Cut(path, []byte{' '})
	}
	return bytes.TrimLeft(text[min(end+1, len(text)):], " ")
}

// leadingNumber parses an integer and the space after it. It returns -1 if text does not start with
// an integer.
func leadingNumber(text []byte) (n int64, rest []byte) {
	word, rest, _ := bytes.Cut(text, []byte{' '})
	if len(word) == 0 || len(word) > 18 {
		return -1, text
	}
	if n = int64(parseNumber(word)); n < 0 {
		return -1, text
	}
	return n, rest
}

// parseDuration finds the response time after the referer and user agent, and returns it in
// seconds. nginx logs seconds with a fraction, and Apache logs integer microseconds.
func (a *Access) parseDuration(text []byte) float64 {
	for len(text) > 0 {
		if text[0] == '"' {
			end := quotedLength(text)
			if end < 0 {
				return -1
			}
			text = bytes.TrimLeft(text[end:], " ")
			continue
		}
		word, rest, _ := bytes.Cut(text, []byte{' '})
		if at := bytes.IndexByte(word, '='); at >= 0 { // a key=value field, such as rt=0.123
			word = bytes.Trim(word[at+1:], `"`)
		}
		if s := parseSeconds(string(word), "µs"); s >= 0 {
			return s
		}
		text = rest
	}
	return -1
}

// parseSeconds parses a duration and returns it in seconds, or -1 if it is invalid. A number
// without a suffix is in the given unit, except that a number with a fraction is in seconds if the
// unit is µs.
func parseSeconds(text, unit string) float64 {
	if text == "" || !isDigit(text[0]) {
		return -1
	}
	if !isDigit(text[len(text)-1]) {
		d, err := time.ParseDuration(text)
		if err != nil {
			return -1
		}
		return d.Seconds()
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return -1
	}
	if strings.Contains(text, ".") && unit == "µs" { // nginx logs fractional seconds
		return f
	}
	switch unit {
	case "ns":
		return f / 1e9
	case "µs":
		return f / 1e6
	case "ms":
		return f / 1e3
	}
	return f
}

// parseHAProxy parses the part of an HAProxy line after the timestamp: FRONTEND BACKEND/SERVER
// 10/0/30/69/109 200 2750 … "GET / HTTP/1.1".
func parseHAProxy(client, text []byte) Access {
	parts := bytes.Fields(text)
	quote := bytes.IndexByte(text, '"')
	if len(parts) < 6 || quote < 0 || bytes.Count(parts[2], []byte{'/'}) != 4 {
		return noAccess
	}
	a := noAccess
	a.parseRequest(text[quote+1:])
	a.Address = client
	if colon := bytes.LastIndexByte(client, ':'); colon > 0 {
		a.Address = client[:colon]
	}
	a.Status, _ = leadingNumber(parts[3])
	a.Bytes, _ = leadingNumber(parts[4])
	a.Seconds = parseSeconds(string(bytes.TrimLeft(parts[2][bytes.LastIndexByte(parts[2], '/')+1:], "+")), "ms")
	return a.orNoAccess()
}

// orNoAccess returns its argument if the HTTP status is plausible, and noAccess otherwise.
func (a Access) orNoAccess() Access {
	if a.Status < 100 || a.Status > 999 {
		return noAccess
	}
	return a
}

// These constants identify the fields of an Access and are used as indexes into accessNames.
const (
	address = iota
	method
	path
	status
	size
	elapsed
	parts
)

// accessNames lists the log field names for each field of an Access, in order of preference.
var accessNames = [parts][]string{
	address: {"remote_addr", "client_ip", "clientip", "client.ip", "remote_ip", "client_addr", "remote_address",
		"client", "clienthost", "remote_host", "source_ip", "ip", "addr", "address", "remote"},
	method: {"method", "request_method", "http_method", "http.request.method", "requestmethod", "requestverb"},
	path:   {"path", "uri", "request_uri", "url", "url.path", "requestpath", "request_path", "request"},
	status: {"status", "status_code", "statuscode", "http_status", "response_code", "http.response.status_code",
		"downstreamstatus", "response_status", "code"},
	size: {"bytes", "body_bytes_sent", "bytes_sent", "size", "response_size", "bytes_out", "resp_size",
		"downstreamcontentsize", "content_length"},
	elapsed: {"duration", "request_time", "duration_ms", "latency", "elapsed", "took", "response_time", "responsetime",
		"latency_ms", "elapsed_ms", "took_ms", "time_taken", "duration_us", "duration_ns", "ms"},
}

// A namePosition is the location of a name in accessNames.
type namePosition struct{ part, rank int }

var accessPositions = func() map[string]namePosition {
	places := map[string]namePosition{}
	for part, names := range accessNames {
		for rank, name := range names {
			places[name] = namePosition{part, rank}
		}
	}
	return places
}()

// accessOfFields extracts an Access from a JSON object. It ignores a non-numeric status, as in
// {"status":"ok"}.
func accessOfFields(fields []byte) Access {
	// fast path: most lines are not from an access log
	if !bytes.Contains(fields, []byte("tatus")) && !bytes.Contains(fields, []byte("ethod")) &&
		!bytes.Contains(fields, []byte("code")) {
		return noAccess
	}
	a := noAccess
	var best [parts]int // 1 + the rank of the best name found so far; 0 if none was found
	eachPlain(fields, func(key, value []byte) {
		var lower [len("http.response.status_code")]byte
		if len(key) > len(lower) {
			return
		}
		for i, c := range key {
			if c >= 'A' && c <= 'Z' {
				c |= 0x20
			}
			lower[i] = c
		}
		at, ok := accessPositions[string(lower[:len(key)])]
		if !ok || best[at.part] > 0 && at.rank+1 >= best[at.part] {
			return
		}
		best[at.part] = at.rank + 1
		switch at.part {
		case address:
			a.Address = value
		case method:
			a.Method = value
		case path:
			if a.Path = value; string(lower[:len(key)]) == "request" {
				a.parseRequest(value)
			}
		case status:
			a.Status, _ = leadingNumber(value)
		case size:
			a.Bytes, _ = leadingNumber(value)
		case elapsed:
			a.Seconds = parseSeconds(string(value), unitOf(string(lower[:len(key)])))
		}
	})
	if a.Status < 100 || a.Status > 999 {
		a.Status = -1
	}
	if a.Status < 0 && (a.Method == nil || a.Path == nil) { // an address or duration alone does not imply a request
		return noAccess
	}
	return a
}

// eachPlain calls a callback for each string or number field of a JSON object, with strings
// unquoted. It stops at the first syntax error.
func eachPlain(object []byte, take func(key, value []byte)) {
	for rest := object; len(rest) > 0; {
		rest = bytes.TrimLeft(rest[1:], " ") // skip the { or comma
		if len(rest) == 0 || rest[0] != '"' {
			return
		}
		end := quotedLength(rest)
		if end < 0 || end >= len(rest) || rest[end] != ':' {
			return
		}
		key := rest[1 : end-1]
		rest = rest[end+1:]
		if len(rest) == 0 {
			return
		}
		switch rest[0] {
		case '"':
			if end = quotedLength(rest); end < 0 {
				return
			}
			text := rest[1 : end-1]
			if bytes.IndexByte(text, '\\') >= 0 {
				text = []byte(TextOfValue(rest[:end]))
			}
			take(key, text)
		case '{', '[':
			if end = valueLength(rest); end < 0 {
				return
			}
		default:
			if end = bytes.IndexAny(rest, ",}"); end < 0 {
				return
			}
			if isDigit(rest[0]) {
				take(key, rest[:end])
			}
		}
		rest = rest[end:]
	}
}

// valueLength returns the length of the JSON object or array at the start of text, or -1 if it is
// unterminated.
func valueLength(text []byte) int {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			end := quotedLength(text[i:])
			if end < 0 {
				return -1
			}
			i += end - 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return -1
}

// unitOf infers the unit of a numeric duration from its field name.
func unitOf(name string) string {
	switch {
	case name == "ms" || name == "responsetime" || strings.HasSuffix(name, "_ms"):
		return "ms"
	case strings.HasSuffix(name, "_us"):
		return "µs"
	case strings.HasSuffix(name, "_ns"):
		return "ns"
	}
	return "s"
}
