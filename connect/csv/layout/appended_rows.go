package layout

// FirstRow returns the fields and the end offset of the first row after the skipped lines. The
// fields are nil if the row does not end within the text. The argument named last indicates that
// the text extends to the end of the file.
func (l *Layout) FirstRow(text []byte, last bool) (fields []string, end int) {
	skipped := len(text) - len(skipLines(text, l.Skip))
	l.eachRow(text[skipped:], last, func(r *row, _, next int) bool {
		fields, end = r.copyFields(), skipped+next
		return false
	})
	return fields, end
}

// WholeRows returns the end offset of the last complete row in the given text, or 0 if there is
// none. It assumes that more text may follow.
func (l *Layout) WholeRows(text []byte) (end int) {
	return l.eachRow(text, false, func(*row, int, int) bool { return true })
}
