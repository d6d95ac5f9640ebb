package functions

import (
	"bytes"
	"unicode/utf8"
)

// maxMessageBytes is how many bytes of a message tell its kind.
const maxMessageBytes = 1000

// messageKind appends a message without what differs from time to time, so that messages of one place in a program become equal: <n> stands for numbers, times and all words with
// a digit, as ids and hashes are, <ip>, <uuid> and, in quotes, <text> for those. A list of such values counts as one.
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
	done, behind := 0, false // what is before has been appended; a value is right before it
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
			done, behind = i, false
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
		if behind && isOneValue(between) { // 10:00:01.123, or 1, 2, 3
			continue
		}
		if n := len(between); n > 0 && between[n-1] == '-' && (n == 1 || !inWord(between[n-2])) {
			between = between[:n-1] // a sign
		}
		dst, behind = append(append(dst, between...), value...), true
	}
	return append(dst, s[done:]...)
}

// wordBytes has the bytes of words: 1 for letters, 2 for digits.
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

// isOneValue reports whether what stands between two values makes them one.
func isOneValue(between []byte) bool {
	switch string(between) {
	case ".", ":", "-", ",", ", ", "+", "::", " +", " -":
		return true
	}
	return false
}

// valueAt returns how long the word at a place is, and what stands for it; "": it is itself.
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

// isUUID reports whether a text begins with one.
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

// sizeOfIPv4 returns how long the address is that a text begins with, or 0.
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

// sizeOfIPv6 returns how long the address is that a text begins with, or 0. A time, as 10:00:00, is none.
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

// quotedSize returns how long the text in quotes is that begins at a place, with them; 0: the sign is none of a pair, as in can't.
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
