package prompt

import (
	"context"
	"fmt"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"
)

// beginOf returns the position of the start of the named file.
func beginOf(name string) lexer.Position { return lexer.Position{Filename: name, Line: 1, Column: 1} }

// each splits text into inputs and passes them to the callback in order. The "at" argument is the
// position of the text in its script, so that errors report the script's line numbers.
func (s *Shell) each(
	ctx context.Context, at lexer.Position, text string,
	run func(ctx context.Context, at lexer.Position, text string) error,
) error {
	if strings.ContainsRune(text, 0) || !utf8.ValidString(text) {
		return fmt.Errorf("%s is not a script: it is not UTF-8 text", at.Filename)
	}
	for _, p := range inputs(text) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		begin := at
		if p.line > 0 {
			begin.Line, begin.Column = at.Line+p.line, 1
		}
		if err := run(ctx, begin, p.text); err != nil {
			return err
		}
	}
	return nil
}

// maxIncludeDepth limits how deeply \i can be nested.
const maxIncludeDepth = 16

// include runs a script file for \i.
func (s *Shell) include(ctx context.Context, path string) error {
	if s.depth >= maxIncludeDepth {
		return fmt.Errorf("%s: scripts are nested more than %d levels deep", path, maxIncludeDepth)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("cannot read the script: %w", err)
	}
	s.depth++
	defer func() { s.depth-- }()
	return s.each(ctx, beginOf(path), string(b), s.run)
}
