package editor

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/clipperhouse/uax29/v2/graphemes"
)

// A buffer holds the text being edited, the cursor, the undo history and the kill buffer. Positions
// are byte offsets and always fall on grapheme boundaries.
type buffer struct {
	text string
	at   int

	goal   int // the column to return to during vertical movement; -1 after any other move
	cut    string
	past   []snapshot
	future []snapshot
	last   edit // kind of the last change, used to group undo steps
}

type snapshot struct {
	text string
	at   int
}

// edit is a kind of change.
type edit int

const (
	moved edit = iota
	typed
	erased
	killed
	other
)

// maxUndo limits the length of the undo history.
const maxUndo = 500

// set replaces the text, moves the cursor to the end, and clears the undo history.
func (b *buffer) set(text string) {
	*b = buffer{text: text, at: len(text), goal: -1, cut: b.cut}
}

// change replaces the range [from, to) and moves the cursor to the end of the replacement.
func (b *buffer) change(from, to int, replacement string, kind edit) {
	if kind != b.last || kind == other || strings.ContainsAny(replacement, " \n") {
		b.past = append(b.past, snapshot{b.text, b.at})
		if len(b.past) > maxUndo {
			b.past = b.past[1:]
		}
	}
	b.future = nil
	b.text = b.text[:from] + replacement + b.text[to:]
	b.at = from + len(replacement)
	b.last, b.goal = kind, -1
}

func (b *buffer) insert(s string) { b.change(b.at, b.at, s, typed) }

// place moves the cursor.
func (b *buffer) place(at int) {
	b.at, b.last, b.goal = at, moved, -1
}

func (b *buffer) undo() {
	if n := len(b.past); n > 0 {
		b.future = append(b.future, snapshot{b.text, b.at})
		b.restore(b.past[n-1])
		b.past = b.past[:n-1]
	}
}

func (b *buffer) redo() {
	if n := len(b.future); n > 0 {
		b.past = append(b.past, snapshot{b.text, b.at})
		b.restore(b.future[n-1])
		b.future = b.future[:n-1]
	}
}

func (b *buffer) restore(s snapshot) {
	b.text, b.at, b.last, b.goal = s.text, s.at, moved, -1
}

// left returns the position of the previous grapheme.
func (b *buffer) left() int {
	start := b.lineStart()
	if b.at == start {
		return max(b.at-1, 0)
	}
	at := start
	for it := graphemes.FromString(b.text[start:b.at]); it.Next(); {
		at = start + it.Start()
	}
	return at
}

func (b *buffer) right() int {
	if it := graphemes.FromString(b.text[b.at:]); it.Next() {
		return b.at + it.End()
	}
	return b.at
}

// isWordRune reports whether r is part of a word. Combining marks count as part of the preceding
// letter.
func isWordRune(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r) || r == '_' || r == '$'
}

// wordLeft returns the start of the word at or before the cursor.
func (b *buffer) wordLeft() int {
	at := b.at
	for seen := false; at > 0; {
		r, n := utf8.DecodeLastRuneInString(b.text[:at])
		if seen && !isWordRune(r) {
			break
		}
		seen = seen || isWordRune(r)
		at -= n
	}
	return at
}

// wordRight returns the end of the word at or after the cursor.
func (b *buffer) wordRight() int {
	at := b.at
	for seen := false; at < len(b.text); {
		r, n := utf8.DecodeRuneInString(b.text[at:])
		if seen && !isWordRune(r) {
			break
		}
		seen = seen || isWordRune(r)
		at += n
	}
	return at
}

// spaceLeft returns the start of the whitespace-delimited word before the cursor, as used by
// Ctrl-W.
func (b *buffer) spaceLeft() int {
	at := len(strings.TrimRightFunc(b.text[:b.at], unicode.IsSpace))
	for at > 0 {
		r, n := utf8.DecodeLastRuneInString(b.text[:at])
		if unicode.IsSpace(r) {
			break
		}
		at -= n
	}
	return at
}

func (b *buffer) lineStart() int { return strings.LastIndexByte(b.text[:b.at], '\n') + 1 }

func (b *buffer) lineEnd() int {
	if i := strings.IndexByte(b.text[b.at:], '\n'); i >= 0 {
		return b.at + i
	}
	return len(b.text)
}

// kill cuts the range [from, to). Consecutive kills accumulate so that one yank restores them all.
func (b *buffer) kill(from, to int) {
	if from == to {
		return
	}
	piece := b.text[from:to]
	switch {
	case b.last != killed:
		b.cut = piece
	case to == b.at:
		b.cut = piece + b.cut
	default:
		b.cut += piece
	}
	b.change(from, to, "", killed)
}

func (b *buffer) erase(from, to int) {
	if from != to {
		b.change(from, to, "", erased)
	}
}

// transpose swaps the two graphemes around the cursor. At the end of a line, it swaps the last two.
func (b *buffer) transpose() {
	if b.at == b.lineEnd() && b.at > b.lineStart() {
		b.at = b.left()
	}
	if b.at == b.lineStart() || b.at == b.lineEnd() {
		return
	}
	from, mid, to := b.left(), b.at, b.right()
	b.change(from, to, b.text[mid:to]+b.text[from:mid], other)
}
