package shippedlogs

import (
	"bytes"
	"encoding/json"
)

// A ParsedRow is a stored log line. Its fields may alias the row that it was parsed from.
type ParsedRow struct {
	Time, Level, Message []byte
	Fields               json.RawMessage // nil if the line had no fields
}

const timeLength = len("2006-01-02T15:04:05.000000Z")

// ParseRow parses a stored row. ok is false if the row is invalid. Rows in the exact format that
// Append writes take a fast path that is ten times faster than general JSON parsing.
func ParseRow(row []byte) (w ParsedRow, ok bool) {
	if w, ok = readWritten(bytes.TrimSuffix(row, []byte{'\n'})); ok {
		return w, true
	}
	var r struct {
		Time, Level, Message string
		Fields               json.RawMessage
	}
	if json.Unmarshal(row, &r) != nil {
		return w, false
	}
	return ParsedRow{Time: []byte(r.Time), Level: []byte(r.Level), Message: []byte(r.Message), Fields: r.Fields}, true
}

func readWritten(row []byte) (w ParsedRow, ok bool) {
	rest, ok := bytes.CutPrefix(row, []byte(`{"time":"`))
	if !ok || len(rest) <= timeLength || rest[timeLength] != '"' {
		return w, false
	}
	w.Time, rest = rest[:timeLength], rest[timeLength+1:]
	if after, has := bytes.CutPrefix(rest, []byte(`,"level":"`)); has {
		if w.Level, rest, ok = quotedText(after); !ok {
			return w, false
		}
	}
	if rest, ok = bytes.CutPrefix(rest, []byte(`,"line":`)); !ok {
		return w, false
	}
	rest = bytes.TrimLeft(rest, "0123456789")
	if rest, ok = bytes.CutPrefix(rest, []byte(`,"message":"`)); !ok {
		return w, false
	}
	if w.Message, rest, ok = quotedText(rest); !ok {
		return w, false
	}
	const arrived = `,"arrived":"`
	if at := len(rest) - len(arrived) - timeLength - len(`"}`); at >= 0 && bytes.HasPrefix(rest[at:], []byte(arrived)) {
		rest = append(rest[:at:at], '}')
	}
	if fields, has := bytes.CutPrefix(rest, []byte(`,"fields":`)); has && len(fields) > 1 {
		w.Fields, rest = json.RawMessage(fields[:len(fields)-1]), fields[len(fields)-1:]
	}
	return w, string(rest) == "}"
}

// quotedText parses a JSON string whose opening quote has already been consumed.
func quotedText(row []byte) (text, rest []byte, ok bool) {
	end := bytes.IndexByte(row, '"')
	if end < 0 {
		return nil, nil, false
	}
	if bytes.IndexByte(row[:end], '\\') < 0 {
		return row[:end], row[end+1:], true
	}
	for end = 0; end < len(row) && row[end] != '"'; end++ {
		if row[end] == '\\' {
			end++
		}
	}
	if end >= len(row) {
		return nil, nil, false
	}
	var unescaped string
	if json.Unmarshal(append(append([]byte{'"'}, row[:end]...), '"'), &unescaped) != nil {
		return nil, nil, false
	}
	return []byte(unescaped), row[end+1:], true
}
