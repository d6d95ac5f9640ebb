package prompt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser"
)

// A PipedScript reads a script from a pipe in parts, so that a client can keep a session open. A
// part ends after a semicolon or a command and is returned as soon as it is complete. Statements
// that arrive together form one part, so they are all checked before any of them runs. A
// PipedScript is not safe for concurrent use.
type PipedScript struct {
	name   string
	chunks chan chunk
	text   []byte         // input not yet returned in a part
	at     lexer.Position // position of the remaining text in the script
	finder partFinder
	last   bool // the pipe has reached EOF
}

// A chunk holds the data from one burst of reads, and the error that ended the burst, if any.
type chunk struct {
	text []byte
	err  error
}

const (
	chunkSize     = 64 << 10
	headSize      = 4 << 10   // bytes examined to decide whether input looks like a statement
	maxTogether   = 16 << 20  // maximum bytes to read before looking for a complete part
	maxUnfinished = 256 << 20 // maximum size of an unterminated statement
)

// ReadPipe returns a PipedScript for the given input. If the "commands" flag is set, lines that
// start with \ are treated as commands. Reading stops when ctx is done, and any blocked read is
// abandoned.
func ReadPipe(ctx context.Context, name string, in *os.File, commands bool) *PipedScript {
	p := &PipedScript{
		name: name, chunks: make(chan chunk), at: beginOf(name),
		finder: partFinder{commands: commands, lineStart: true},
	}
	go func() {
		buf := make([]byte, chunkSize)
		for {
			c := readAvailable(in, buf)
			select {
			case p.chunks <- c:
			case <-ctx.Done():
				return
			}
			if c.err != nil {
				return
			}
		}
	}()
	return p
}

// readAvailable blocks until input arrives and then reads all available bytes, using buf as scratch
// space.
func readAvailable(in *os.File, buf []byte) (c chunk) {
	for {
		got, err := in.Read(buf)
		c.text = append(c.text, buf[:got]...)
		if c.err = err; err != nil || len(c.text) >= maxTogether || !isReadable(in) {
			return c
		}
	}
}

// Next waits for the next part and returns it with its position in the script. It returns io.EOF
// after the last part.
func (p *PipedScript) Next(ctx context.Context) (at lexer.Position, part string, err error) {
	for {
		if n := p.finder.find(p.text, p.last); n > 0 {
			return p.take(n)
		}
		if p.last {
			return p.at, "", io.EOF
		}
		if !p.checkBeginning() {
			n := min(len(p.text), p.finder.begin+headSize) // take just enough text for the parser to report an error
			at, part, err := p.take(n)
			p.text, p.last = nil, true
			return at, part, err
		}
		select {
		case <-ctx.Done():
			return p.at, "", context.Cause(ctx)
		case c := <-p.chunks:
			p.text = append(p.text, c.text...)
			if c.err != nil && !errors.Is(c.err, io.EOF) {
				return p.at, "", fmt.Errorf("cannot read standard input: %w", c.err)
			}
			p.last = c.err != nil
			if !isTextSoFar(c.text) && !p.last {
				p.readToEnd(ctx)
			}
		}
		if len(p.text) > maxUnfinished {
			return p.at, "", fmt.Errorf("%s:%d:%d: no semicolon found in the first %d MB of a statement; "+
				"check that the input is a script", p.name, p.at.Line, p.at.Column, maxUnfinished>>20)
		}
	}
}

// take returns the first n bytes as a part.
func (p *PipedScript) take(n int) (lexer.Position, string, error) {
	at, part := p.at, string(p.text[:n])
	p.at.Advance(part)
	p.at.Offset = 0
	p.text = append([]byte(nil), p.text[n:]...)
	p.finder.cut(n)
	return at, part, nil
}

// readToEnd reads the rest of a non-UTF-8 input, which may be a UTF-16 script. It stops after
// maxTogether bytes.
func (p *PipedScript) readToEnd(ctx context.Context) {
	for len(p.text) < maxTogether && !p.last {
		select {
		case <-ctx.Done():
			return
		case c := <-p.chunks:
			p.text, p.last = append(p.text, c.text...), c.err != nil
		}
	}
	p.last = true
}

// isTextSoFar reports whether b is UTF-8 text, allowing a partial character at either end.
func isTextSoFar(b []byte) bool {
	for n := 0; n < utf8.UTFMax-1 && len(b) > 0 && !utf8.RuneStart(b[0]); n++ {
		b = b[1:]
	}
	for n := 1; n < utf8.UTFMax && n <= len(b); n++ {
		if tail := b[len(b)-n:]; utf8.RuneStart(tail[0]) {
			if !utf8.FullRune(tail) {
				b = b[:len(b)-n]
			}
			break
		}
	}
	return utf8.Valid(b) && bytes.IndexByte(b, 0) < 0
}

// checkBeginning reports whether the unfinished input could be the start of a statement. This
// rejects piped data after its first lines, without reading all of it.
func (p *PipedScript) checkBeginning() bool {
	if !p.finder.pending || p.finder.plausible {
		return true
	}
	begin := string(p.text[p.finder.begin:min(len(p.text), p.finder.begin+headSize)])
	end := strings.LastIndexByte(begin, '\n')
	if end < 0 && len(begin) < headSize {
		return true // the first line is still incomplete
	}
	if end >= 0 {
		begin = begin[:end]
	}
	p.finder.plausible = parser.MayBeginStatement(begin)
	return p.finder.plausible
}

// partFinder incrementally finds the ends of statements and commands in a growing text. It handles
// quotes and comments the same way as the lexer.
type partFinder struct {
	commands  bool
	scanned   int  // number of bytes scanned
	inside    byte // open quote character, '-' in a line comment, '*' in a block comment, or 0
	lineStart bool // the scan is at the start of a line
	pending   bool // a statement has started but is not yet terminated
	begin     int  // offset of the pending statement
	plausible bool // the pending text looks like a statement
}

// cut adjusts the offsets after the first n bytes of the text are removed.
func (f *partFinder) cut(n int) { f.scanned, f.begin = max(0, f.scanned-n), max(0, f.begin-n) }

// find returns the length of the complete statements and commands at the start of text, or 0 if
// there are none. If the "last" flag is set, no more input will arrive and all of text is
// considered complete.
func (f *partFinder) find(text []byte, last bool) (end int) {
	if last {
		return len(text)
	}
	for f.scanned < len(text) {
		i := f.scanned
		if f.lineStart && f.inside == 0 && !f.pending && f.commands {
			line, _, whole := bytes.Cut(text[i:], []byte("\n"))
			if !whole && mayBecomeCommand(line) {
				break
			}
			if _, _, ok := command(string(line[:min(len(line), chunkSize)])); ok {
				f.scanned += len(line) + 1
				end = f.scanned
				continue
			}
		}
		c := text[i]
		f.lineStart = c == '\n'
		step := 1
		switch {
		case f.inside == '-':
			if c == '\n' {
				f.inside = 0
			}
		case (c == '-' || c == '/' || f.inside == '*' && c == '*') && (f.inside == 0 || f.inside == '*'):
			if i+1 == len(text) {
				return f.skipTrailingSpace(text, end) // need the next byte to decide
			}
			switch next := text[i+1]; {
			case f.inside == '*' && c == '*' && next == '/':
				f.inside, step = 0, 2
			case f.inside == 0 && c == '-' && next == '-':
				f.inside, step = '-', 2
			case f.inside == 0 && c == '/' && next == '*':
				f.inside, step = '*', 2
			case f.inside == 0:
				f.start(i)
			}
		case f.inside != 0:
			if c == f.inside {
				f.inside = 0 // a doubled quote reopens the string
			}
		case c == ';':
			f.pending, end = false, i+1
		case c == '\'' || c == '"' || c == '`':
			f.inside = c
			f.start(i)
		case c > ' ' && !bytes.HasPrefix(text[i:], []byte("\ufeff")):
			f.start(i)
		case c > ' ':
			step = len("\ufeff")
		}
		f.scanned += step
	}
	return f.skipTrailingSpace(text, end)
}

// start records the start of a statement unless one is already pending.
func (f *partFinder) start(at int) {
	if !f.pending {
		f.pending, f.begin, f.plausible = true, at, false
	}
}

// skipTrailingSpace extends a part to the end of its line if only whitespace remains, so that the
// next part starts on a new line.
func (f *partFinder) skipTrailingSpace(text []byte, end int) int {
	for n := end; end > 0 && n < f.scanned && text[n] <= ' '; n++ {
		if text[n] == '\n' {
			return n + 1
		}
	}
	return end
}

// mayBecomeCommand reports whether a partial line could be the start of a command.
func mayBecomeCommand(line []byte) bool {
	text := strings.ToLower(strings.TrimSpace(string(line[:min(len(line), chunkSize)])))
	if text == "" || text[0] == '\\' || text[0] == '.' {
		return text != ""
	}
	for word := range words {
		if strings.HasPrefix(word, text) || strings.HasPrefix(text, word) {
			return true
		}
	}
	return false
}
