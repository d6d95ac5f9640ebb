// Package prompt implements the interactive prompt. It runs statements and backslash commands in a
// single session, reading them from a line editor, a dumb terminal or a script.
package prompt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/terminal/prompt/editor"
	"github.com/rainsql/rainsql/terminal/render"
)

// Config configures a Shell. Its functions are called from a single goroutine.
type Config struct {
	Session *engine.Session
	In      *os.File  // terminal input; nil if there is no terminal
	Screen  *os.File  // terminal on which the editor is drawn
	Out     io.Writer // receives results
	Err     io.Writer // receives all other output

	// Handler returns the handler that prints the results of one input.
	Handler func(Display) engine.Handler
	// Interrupt returns a context for one input. The context is canceled by Ctrl-C or by calling
	// the returned function.
	Interrupt func(context.Context) (ctx context.Context, done func())
	// Aside is called when a child process takes over the terminal and therefore also receives
	// Ctrl-C. The returned function is called when the child is done.
	Aside func() (done func())
	// Size returns the size of the screen.
	Size func() (columns, lines int)

	Greeting string  // banner shown at startup
	Color    bool    // use color in the editor and in results
	ErrColor bool    // use color in error messages
	History  string  // path of the history file; "" disables saving
	Startup  string  // path of a script to run first, if it exists; "" for none
	Display  Display // initial display settings
}

// Display controls how results are shown.
type Display struct {
	Format   string
	Expanded bool
	Timing   bool
	MaxRows  int // maximum rows shown in a table; 0 means all
	Null     string
	Out      io.Writer             // destination for results; nil means the screen
	File     string                // file name of Out
	Page     func() io.WriteCloser // starts a pager for long tables; may be nil
	PageCut  bool                  // also page tables that are too wide
}

// A Shell is one session at the prompt. It is not safe for concurrent use.
type Shell struct {
	cfg          Config
	program      context.Context // canceled when rainsql exits
	display      Display
	pager        string // auto, on or off
	out          output // set by \o
	screenFormat string // format to restore when \o is turned off
	last         string // the last statements, for \watch
	open         string // the unfinished statement, saved while a command typed in the middle of it runs
	edited       string // the text returned by \e
	depth        int    // nesting depth of \i
}

// New returns a Shell. Its child processes are terminated when ctx is done.
func New(ctx context.Context, cfg Config) *Shell {
	return &Shell{cfg: cfg, program: ctx, display: cfg.Display, pager: "auto"}
}

// errQuit ends the session.
var errQuit = errors.New("quit")

// Edit runs the prompt with the line editor. It returns when the user quits.
func (s *Shell) Edit(ctx context.Context) error {
	history, err := openHistory(s.cfg.History)
	if err != nil {
		fmt.Fprintf(s.cfg.Err, "history will not be saved: %v\n", err)
	}
	if err := s.start(ctx); err != nil {
		return withoutQuit(err)
	}
	fmt.Fprintln(s.cfg.Screen, s.cfg.Greeting)
	var ed editor.Config
	var ended error
	ed = editor.Config{
		Prompt:   "rainsql> ",
		Continue: "      -> ",
		Color:    s.cfg.Color,
		Finished: IsComplete,
		History:  history,
		Complete: func(text string, at int) (int, int, []editor.Item) { return s.complete(ctx, text, at) },
		Stuck:    "end the statement with ; or press Ctrl-C to discard it",
		Run: func(text string) (rest string, again bool) {
			columns, _ := s.cfg.Size()
			fmt.Fprintln(s.cfg.Screen, editor.RenderInput(ed, text, columns))
			rest, ended = s.enter(ctx, text)
			return rest, ended == nil
		},
	}
	if s.cfg.Color {
		ed.Colour = Colour
	}
	if err := editor.Run(ctx, s.cfg.In, s.cfg.Screen, ed); err != nil {
		return err
	}
	if ended == nil {
		fmt.Fprintln(s.cfg.Screen) // Ctrl-D leaves the cursor on the prompt line
	}
	return withoutQuit(ended)
}

// start runs the startup file.
func (s *Shell) start(ctx context.Context) error {
	if s.cfg.Startup == "" {
		return nil
	}
	b, err := os.ReadFile(s.cfg.Startup)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		fmt.Fprintf(s.cfg.Err, "cannot read the startup file: %v\n", err)
		return nil
	}
	return s.each(ctx, beginOf(s.cfg.Startup), string(b), s.input)
}

// Script runs a script, which may contain commands. It stops at the first error.
func (s *Shell) Script(ctx context.Context, name, text string) error {
	return withoutQuit(s.each(ctx, beginOf(name), text, s.run))
}

// Pipe runs each part of a script as it arrives. It stops at the first error.
func (s *Shell) Pipe(ctx context.Context, script *PipedScript) error {
	for {
		at, part, err := script.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = s.each(ctx, at, part, s.run)
		}
		if err != nil {
			return withoutQuit(err)
		}
	}
}

// withoutQuit returns err, or nil if err is errQuit.
func withoutQuit(err error) error {
	if errors.Is(err, errQuit) {
		return nil
	}
	return err
}

// enter runs the text entered at the prompt. If a command follows an unfinished statement, it runs
// the command and returns the statement for further editing.
func (s *Shell) enter(ctx context.Context, text string) (rest string, err error) {
	before, last := split(text)
	defer func() {
		if s.edited != "" {
			rest = s.edited
		}
		s.open, s.edited = "", ""
	}()
	if last == "" || isWhole(before) {
		return "", s.each(ctx, beginOf("prompt"), text, s.input)
	}
	if !strings.HasPrefix(strings.TrimSpace(last), `\`) {
		fmt.Fprintln(s.cfg.Err, `end the statement with ; or press Ctrl-C to discard it; type \q to quit`)
		return before, nil
	}
	s.open = before
	return before, s.input(ctx, beginOf("prompt"), last)
}

// input runs one input and prints any error without ending the session.
func (s *Shell) input(ctx context.Context, at lexer.Position, text string) error {
	err := s.run(ctx, at, text)
	switch {
	case err == nil, errors.Is(err, errQuit):
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	// Start with a carriage return to overwrite the ^C that the terminal may have echoed.
	fmt.Fprintln(s.cfg.Err, "\r"+s.shownError(err))
	return nil
}

// shownError formats err for the prompt. It highlights the first line and removes control
// characters, which could come from names or file contents.
func (s *Shell) shownError(err error) string {
	columns, _ := s.cfg.Size()
	text := render.Wrap(render.Clean(err.Error()), columns)
	if !s.cfg.ErrColor {
		return text
	}
	first, rest, more := strings.Cut(text, "\n")
	if more {
		rest = "\n" + rest
	}
	return "\x1b[31m" + first + "\x1b[0m" + rest
}

// run runs one input, which is either a command or a sequence of statements.
func (s *Shell) run(ctx context.Context, at lexer.Position, text string) error {
	ctx, done := s.cfg.Interrupt(ctx)
	defer done()
	if word, argument, ok := command(text); ok {
		return s.command(ctx, word, argument)
	}
	if strings.TrimSpace(text) == "" {
		return nil
	}
	s.last = text
	return s.statements(ctx, at, text)
}

// statements runs statements, sending results to the \o file if one is set.
func (s *Shell) statements(ctx context.Context, at lexer.Position, text string) error {
	v := s.displayOfNext()
	if s.out.path == "" {
		return s.cfg.Session.RunPart(ctx, at, text, s.cfg.Handler(v))
	}
	return s.out.take(v, func(v Display) error { return s.cfg.Session.RunPart(ctx, at, text, s.cfg.Handler(v)) })
}

// show runs a query on behalf of a command and prints the result on the screen.
func (s *Shell) show(ctx context.Context, text string) error {
	return s.cfg.Session.Run(ctx, "prompt", text, s.cfg.Handler(s.displayOfNext()))
}

// displayOfNext returns the display settings for the next result.
func (s *Shell) displayOfNext() Display {
	v := s.display
	if v.Page = nil; s.pager != "off" {
		v.Page = s.page
		v.PageCut = s.pager == "on"
	}
	return v
}
