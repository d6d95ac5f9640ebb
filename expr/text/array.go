package text

import "strings"

// ParseArray parses a one-dimensional PostgreSQL array literal, such as {1,NULL,"a b"}. NULL
// elements are nil. ok is false if s is not such a literal.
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
		rest = after[1:] // skip the comma
	}
}

// cutElement parses the first element of s. It also reports whether the element contains quotes or
// escapes. The remaining input that it returns starts with the comma after the element.
func cutElement(s string) (item string, quoted bool, rest string, ok bool) {
	s = strings.TrimLeft(s, " \t\r\n")
	var b strings.Builder
	inQuotes, literal := false, 0 // "literal" is the length of b through its last quoted or escaped byte
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '\\':
			if i++; i == len(s) { // the backslash escapes the closing brace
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

// finishElement trims trailing whitespace from an element. It never trims the quoted or escaped
// prefix, whose length is passed as an argument.
func finishElement(item string, literal int, quoted bool, rest string) (string, bool, string, bool) {
	item = item[:max(literal, len(strings.TrimRight(item, " \t\r\n")))]
	return item, quoted, rest, item != "" || quoted
}
