package format

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// A doc is text with optional line breaks. A group is laid out on one line if it fits; otherwise
// each of its own breaks becomes a newline.
type doc struct {
	kind   docKind
	text   string // content of a docText
	at     int    // for a break, the source offset of the next token
	deeper bool   // for a break, whether to indent the preceding comments one more level
	kids   []*doc
	breaks bool // contains a forced break
}

type docKind uint8

const (
	docText docKind = iota
	docLine         // a break that is printed as a space if its group fits on one line
	docSoft         // a break that is omitted if its group fits on one line
	docHard         // always a newline
	docEdge         // like docHard, but just inside a bracket; omitted in single-line output
	docCat
	docNest // indents its children by one level
	docGroup
)

const indentStep = 4

func text(s string) *doc    { return &doc{kind: docText, text: s} }
func lineBreak(at int) *doc { return &doc{kind: docLine, at: at} }
func softBreak(at int) *doc { return &doc{kind: docSoft, at: at} }
func hardBreak(at int) *doc { return &doc{kind: docHard, at: at, breaks: true} }

// edgeBreak returns a hard break for use after an opening bracket or before a closing one.
func edgeBreak(at int, closing bool) *doc {
	return &doc{kind: docEdge, at: at, breaks: true, deeper: closing}
}

func cat(kids ...*doc) *doc      { return parent(docCat, kids) }
func nest(kids ...*doc) *doc     { return parent(docNest, kids) }
func group(kids ...*doc) *doc    { return parent(docGroup, kids) }
func (d *doc) force(b bool) *doc { d.breaks = d.breaks || b; return d }

func parent(kind docKind, kids []*doc) *doc {
	return &doc{kind: kind, kids: kids, breaks: slices.ContainsFunc(kids, func(k *doc) bool { return k.breaks })}
}

// A frame is a doc together with its layout state.
type frame struct {
	doc    *doc
	indent int
	flat   bool
}

// doc prints d at the printer's current position.
func (p *printer) doc(d *doc) {
	stack := []frame{{doc: d, flat: p.flat}}
	for len(stack) > 0 {
		f := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		switch f.doc.kind {
		case docText:
			p.write(f.doc.text)
		case docLine, docSoft, docHard, docEdge:
			p.lineOrBlank(f)
		default:
			if f.doc.kind == docNest {
				f.indent += indentStep
			}
			if f.doc.kind == docGroup && !f.flat {
				f.flat = !f.doc.breaks && fits(Width-p.column, f.doc, stack)
			}
			for _, k := range slices.Backward(f.doc.kids) {
				stack = append(stack, frame{doc: k, indent: f.indent, flat: f.flat})
			}
		}
	}
}

func (p *printer) lineOrBlank(f frame) {
	switch kind := f.doc.kind; {
	case !f.flat && f.doc.deeper:
		p.newline(f.indent, f.indent+indentStep, f.doc.at, false)
	case !f.flat:
		p.newline(f.indent, f.indent, f.doc.at, false)
	case kind == docLine, kind == docHard:
		p.write(" ")
	}
}

// fits reports whether d fits in width columns when laid out flat, together with the following text
// up to the next possible break.
func fits(width int, d *doc, rest []frame) bool {
	stack := []frame{{doc: d, flat: true}}
	for next := len(rest); width >= 0; {
		if len(stack) == 0 {
			if next == 0 {
				return true
			}
			next--
			stack = append(stack, rest[next])
		}
		f := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		switch f.doc.kind {
		case docText:
			line, _, more := strings.Cut(f.doc.text, "\n")
			width -= utf8.RuneCountInString(line)
			if more {
				return width >= 0
			}
		case docLine, docSoft, docHard, docEdge:
			if !f.flat {
				return true
			}
			if f.doc.kind == docLine {
				width--
			}
		default:
			for _, k := range slices.Backward(f.doc.kids) {
				stack = append(stack, frame{doc: k, flat: f.flat})
			}
		}
	}
	return false
}
