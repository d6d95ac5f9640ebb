package functions

import (
	"bytes"
	"unicode/utf8"
)

// maxMessageBytes is the length of the message prefix that message_kind examines.
const maxMessageBytes = 1000

// messageKind appends the template of log message s, so that messages from the same log statement
// become equal. It replaces numbers, times and other words that contain a digit, such as IDs and
// hashes, with <n>. It also replaces IP addresses with <ip>, UUIDs with <uuid>, and quoted strings
// with <text>. A list of values is replaced as a single value.
func messageKind(dst, s []byte) []byte {
	if len(s) > maxMessageBytes {
		s = s[:maxMessageBytes]
		for len(s) > 0 && !utf8.RuneStart(s[len(s)-1]) {
			s = s[:len(s)-1]
		}
		if n := len(s); n > 0 && s[n-1] >= utf8.RuneSelf {
			s = s[:n-1]
		}
	}
	done, afterValue := 0, false // s[:done] has been processed; afterValue is set if that prefix ends with a value
	for i := 0; i < len(s); {
		c := s[i]
		if !inWord(c) {
			size := 0
			if c == '"' || c == '\'' || c == '`' {
				size = quotedSize(s, i)
			}
			if size == 0 {
				i++
				continue
			}
			dst = append(append(append(append(dst, s[done:i]...), c), "<text>"...), c)
			i += size
			done, afterValue = i, false
			continue
		}
		size, value := valueAt(s, i)
		if value == "" {
			i += size
			continue
		}
		between := s[done:i]
		i += size
		done = i
		if afterValue && isOneValue(between) { // parts of one value, such as 10:00:01.123 or 1, 2, 3
			continue
		}
		if n := len(between); n > 0 && between[n-1] == '-' && (n == 1 || !inWord(between[n-2])) {
			between = between[:n-1] // drop the minus sign
		}
		dst, afterValue = append(append(dst, between...), value...), true
	}
	return append(dst, s[done:]...)
}

// wordBytes classifies the bytes that make up words: 1 for letters and 2 for digits.
var wordBytes = func() (is [256]byte) {
	for c := range is {
		switch {
		case c >= '0' && c <= '9':
			is[c] = 2
		case c|0x20 >= 'a' && c|0x20 <= 'z', c == '_', c >= utf8.RuneSelf:
			is[c] = 1
		}
	}
	return is
}()

func inWord(c byte) bool { return wordBytes[c] > 0 }

// isOneValue reports whether the separator between two values joins them into a single value.
func isOneValue(between []byte) bool {
	switch string(between) {
	case ".", ":", "-", ",", ", ", "+", "::", " +", " -":
		return true
	}
	return false
}

// valueAt returns the length and placeholder of the word at the given offset. The placeholder is ""
// if the word is not replaced.
func valueAt(s []byte, at int) (size int, value string) {
	end, kinds := at, byte(0)
	for end < len(s) {
		kind := wordBytes[s[end]]
		if kind == 0 {
			break
		}
		kinds |= kind
		end++
	}
	if size = end - at; end < len(s) && s[end] == '-' && size == 8 && isUUID(s[at:]) {
		return 36, "<uuid>"
	}
	if end < len(s) && s[end] == ':' {
		if size := sizeOfIPv6(s[at:]); size > 0 {
			return size, "<ip>"
		}
	}
	if kinds&2 == 0 {
		return size, ""
	}
	if end < len(s) && s[end] == '.' && size <= 3 {
		if size := sizeOfIPv4(s[at:]); size > 0 {
			return size, "<ip>"
		}
	}
	return size, "<n>"
}

func isHex(c byte) bool { return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'f' }

// isUUID reports whether s starts with a UUID.
func isUUID(s []byte) bool {
	const size = 36
	if len(s) < size || len(s) > size && inWord(s[size]) {
		return false
	}
	for i, c := range s[:size] {
		if i == 8 || i == 13 || i == 18 || i == 23 {
			if c != '-' {
				return false
			}
		} else if !isHex(c) {
			return false
		}
	}
	return true
}

// sizeOfIPv4 returns the length of the IPv4 address at the start of s, or 0 if there is none.
func sizeOfIPv4(s []byte) int {
	parts, digits := 1, 0
	for i, c := range s {
		switch {
		case c >= '0' && c <= '9':
			if digits++; digits > 3 {
				return 0
			}
		case c == '.' && digits > 0 && parts < 4:
			parts, digits = parts+1, 0
		case parts == 4 && digits > 0 && (wordBytes[c] != 1):
			return i
		default:
			return 0
		}
	}
	if parts == 4 && digits > 0 {
		return len(s)
	}
	return 0
}

// sizeOfIPv6 returns the length of the IPv6 address at the start of s, or 0 if there is none. It
// does not match times such as 10:00:00.
func sizeOfIPv6(s []byte) int {
	end, colons := 0, 0
	for end < len(s) && end < len("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff") && (isHex(s[end]) || s[end] == ':') {
		if s[end] == ':' {
			colons++
		}
		end++
	}
	if colons != 7 && !bytes.Contains(s[:end], []byte("::")) || end < len(s) && wordBytes[s[end]] == 1 {
		return 0
	}
	return end
}

// quotedSize returns the length of the quoted string at the given offset, including the quotes. It
// returns 0 for an unpaired quote, such as the apostrophe in "can't".
func quotedSize(s []byte, at int) int {
	quote := s[at]
	if at > 0 && inWord(s[at-1]) {
		return 0
	}
	for i := at + 1; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case quote:
			if i+1 == len(s) || !inWord(s[i+1]) {
				return i + 1 - at
			}
		}
	}
	return 0
}
