package logline

import (
	"bytes"
	"time"
)

// The functions in this file extract further details from the message and fields of a Line, which
// may have been stored years earlier.

// These are the common field names for the message and for the service that wrote it, in order of
// preference.
var (
	textNames = []string{
		"msg", "message", "@message", "log", "event", "@m", "@mt", "short_message", "text", "body", "error", "err",
	}
	serviceNames = []string{
		"service", "service.name", "app", "application", "app_name", "logger", "unit", "container", "container_name",
		"syslog_identifier", "_systemd_unit", "logger_name", "program", "component", "module", "name", "c",
	}
)

// defaultTime is the reference time used when the value of the timestamp does not matter.
var defaultTime = time.Date(2000, 6, 1, 12, 0, 0, 0, time.UTC)

// MessageText returns the text of a log message without its timestamp, level, process and fields.
// The result may alias the arguments.
func MessageText(message, fields []byte) []byte {
	if len(fields) > 0 {
		if len(message) > 0 {
			return message
		}
		key, value := firstNamedField(fields, textNames)
		switch {
		case key < 0:
			return fields
		case textNames[key] == "log":
			return MessageText(bytes.TrimSuffix(value, []byte{'\n'}), nil)
		}
		return value
	}
	h := parseHead(message, defaultTime)
	if inner, ok := parseInner(message, h); ok {
		return MessageText(inner.Message, inner.Fields)
	}
	if h.text >= len(message) && h.at.to+h.level.to > 0 {
		return nil
	}
	return message[h.text:]
}

// ServiceName returns the name of the service that wrote a line, or nil if the line does not
// identify it.
func ServiceName(message, fields []byte) []byte {
	if len(fields) > 0 {
		if _, value := firstNamedField(fields, serviceNames); len(value) > 0 {
			return value
		}
		return nil
	}
	if !mayHaveProgram(message) {
		return nil
	}
	h := parseHead(message, defaultTime)
	if h.program != nil {
		return h.program
	}
	if inner, ok := parseInner(message, h); ok && len(inner.Fields) > 0 {
		return ServiceName(nil, inner.Fields)
	}
	return nil
}

// mayHaveProgram is a fast check for whether line could be from syslog or contain embedded JSON or
// logfmt. Most lines fail this check.
func mayHaveProgram(line []byte) bool {
	if len(line) == 0 || line[0] == '<' || isCapital(line[0]) {
		return len(line) > 0
	}
	line = line[:min(len(line), searchedBytes)]
	return bytes.Contains(line, []byte("]: ")) || bytes.Contains(line, []byte("kernel: ")) ||
		bytes.Contains(line, []byte("sudo: ")) ||
		bytes.IndexByte(line, '{') >= 0 || bytes.Contains(line, []byte("level="))
}

// parseInner parses JSON or logfmt that is embedded as the message of another line, as in container
// logs and syslog.
func parseInner(line []byte, h lineHead) (inner Line, ok bool) {
	if h.at.to == 0 || h.text >= len(line) {
		return inner, false
	}
	rest := line[h.text:]
	return inner, rest[0] == '{' && inner.parseObject(rest, defaultTime) ||
		bytes.Contains(rest, []byte("level=")) && inner.parsePairs(rest, defaultTime)
}

// firstNamedField searches a JSON object for the given field names, preferring earlier names. It
// returns the index of the matching name and the field's value, or -1 if no name matches.
func firstNamedField(object []byte, names []string) (place int, found []byte) {
	place = -1
	eachPlain(object, func(key, value []byte) {
		for at, name := range names {
			if place >= 0 && at >= place {
				return
			}
			if len(name) == len(key) && bytes.EqualFold([]byte(name), key) {
				place, found = at, value
				return
			}
		}
	})
	return place, found
}
