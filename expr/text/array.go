package text

import "strings"

// ParseArray reads {1,NULL,"a b"}, as PostgreSQL writes an array of one dimension. An element is nil for NULL; ok is false for another text.
func ParseArray(s string) (list []*string, ok bool) {
	s = strings.TrimSpace(s)
	if len(s) < 2 || s[0] != '{' || s[len(s)-1] != '}' {
		return nil, false
	}
	list = []*string{}
	rest := s[1 : len(s)-1]
	if strings.TrimSpace(rest) == "" {
		return list, true
	}
	for {
		item, quoted, after, ok := cutElement(rest)
		if !ok {
			return nil, false
		}
		if !quoted && strings.EqualFold(item, "NULL") {
			list = append(list, nil)
		} else {
			list = append(list, &item)
		}
		if after == "" {
			return list, true
		}
		rest = after[1:] // the comma
	}
}

// cutElement cuts the first element off a list. quoted reports a quote or an escape in it, and rest
// begins with the comma after it.
func cutElement(s string) (item string, quoted bool, rest string, ok bool) {
	s = strings.TrimLeft(s, " \t\r\n")
	var b strings.Builder
	inQuotes, literal := false, 0 // the first literal bytes of b end with a quoted or escaped one
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '\\':
			if i++; i == len(s) { // it stands before the closing brace, which then closes nothing
				return "", false, "", false
			}
			b.WriteByte(s[i])
			quoted, literal = true, b.Len()
		case c == '"':
			inQuotes, quoted, literal = !inQuotes, true, b.Len()
		case inQuotes:
			b.WriteByte(c)
		case c == ',':
			return finishElement(b.String(), literal, quoted, s[i:])
		case c == '{' || c == '}':
			return "", false, "", false
		default:
			b.WriteByte(c)
		}
	}
	if inQuotes {
		return "", false, "", false
	}
	return finishElement(b.String(), literal, quoted, "")
}

// finishElement removes trailing whitespace, except from the first literal bytes.
func finishElement(item string, literal int, quoted bool, rest string) (string, bool, string, bool) {
	item = item[:max(literal, len(strings.TrimRight(item, " \t\r\n")))]
	return item, quoted, rest, item != "" || quoted
}
