package column

// unquotedColumn wraps a numeric or boolean converter and rejects quoted values, even if their
// contents would parse.
type unquotedColumn struct{ Converter }

// Convert implements Converter.
func (c *unquotedColumn) Convert(t *ChunkText, spans []Span, at int) int {
	for i, s := range spans {
		if k := s.Kind(); (k == Quoted || k == Escaped) && !isNotFinite(s.Bytes(t.Data)) {
			if n := c.Converter.Convert(t, spans[:i], at); n >= 0 {
				return n
			}
			return i
		}
	}
	return c.Converter.Convert(t, spans, at)
}

// isNotFinite reports whether its argument is one of the strings that represent non-finite numbers
// in JSON.
func isNotFinite(b []byte) bool {
	switch string(b) {
	case "NaN", "inf", "-inf":
		return true
	}
	return false
}
