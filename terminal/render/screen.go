package render

import (
	"io"
	"unicode/utf8"
)

// Screen returns a writer that replaces control characters, as [Clean] does, before writing to w.
func Screen(w io.Writer) io.Writer { return &screen{w: w} }

type screen struct {
	w    io.Writer
	left []byte // incomplete UTF-8 sequence from the last write
}

func (s *screen) Write(p []byte) (int, error) {
	text := append(s.left, p...)
	end := len(text)
	for i := max(0, end-utf8.UTFMax+1); i < end; i++ {
		if utf8.RuneStart(text[i]) && !utf8.FullRune(text[i:]) {
			end = i
		}
	}
	s.left = append([]byte(nil), text[end:]...)
	if _, err := io.WriteString(s.w, Clean(string(text[:end]))); err != nil {
		return 0, err
	}
	return len(p), nil
}
