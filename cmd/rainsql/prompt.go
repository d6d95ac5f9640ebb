package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/terminal/prompt"
	"github.com/rainsql/rainsql/terminal/render"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// prompt runs statements and commands from standard input. On a normal terminal it uses the line
// editor, and on a dumb terminal it reads plain lines. Any other input is treated as a script.
func (q *queryFlags) prompt(ctx context.Context, s *engine.Session) error {
	sh := prompt.New(ctx, q.shellConfig(s))
	if !stdio.IsTerminal(q.std.in) {
		s.ReserveStdin()
		if !isRegularFile(q.std.in) {
			return sh.Pipe(ctx, prompt.ReadPipe(ctx, "stdin", q.std.in, true))
		}
		text, err := io.ReadAll(q.std.in)
		if err != nil {
			return fmt.Errorf("cannot read standard input: %w", err)
		}
		return sh.Script(ctx, "stdin", string(text))
	}
	idle := q.signals.atPrompt()
	if os.Getenv("TERM") == "dumb" || !stdio.IsTerminal(q.screen()) {
		return sh.Lines(ctx, idle)
	}
	return sh.Edit(ctx)
}

// screen returns the file on which the prompt is drawn: standard output if it is a terminal, and
// standard error otherwise.
func (q *queryFlags) screen() *os.File {
	if stdio.IsTerminal(q.std.out) {
		return q.std.out
	}
	return q.std.err
}

func (q *queryFlags) shellConfig(s *engine.Session) prompt.Config {
	interactive := stdio.IsTerminal(q.std.in)
	c := prompt.Config{
		Session: s, Screen: q.screen(), Out: q.std.printer(), Err: q.std.err,
		Handler:   q.promptHandler,
		Interrupt: func(ctx context.Context) (context.Context, func()) { return ctx, func() {} },
		Aside:     q.signals.giveTerminal,
		Size:      func() (int, int) { return stdio.ScreenSize(q.screen()) },
		Display:   prompt.Display{Format: q.format, Timing: q.timer, MaxRows: stdio.ScreenRows},
	}
	if interactive {
		c.In = q.std.in
		c.Interrupt = q.signals.withInterrupt
		c.Color = stdio.SupportsDrawing() && stdio.IsTerminal(q.screen())
		c.ErrColor = stdio.SupportsDrawing() && stdio.IsTerminal(q.std.err)
		c.History, c.Startup = historyFile(), startupFile()
		c.Greeting = greeting(thisBuild().version)
	}
	return c
}

// greeting returns the prompt's banner. It omits a long version, such as a pseudo-version, that
// would make the line wrap.
func greeting(version string) string {
	const rest = `: end statements with ; and type \? for help`
	if len("rainsql "+version+rest) < 80 {
		return "rainsql " + version + rest
	}
	return "rainsql" + rest
}

// promptHandler returns the result handler for one input at the prompt.
func (q *queryFlags) promptHandler(v prompt.Display) engine.Handler {
	h := q.handler(v.Format)
	h.timer = v.Timing
	if v.Out != nil {
		h.out, h.file, h.screen, h.outIsFile, h.table = v.Out, v.File, false, true, nil
		return h
	}
	if options := h.table; h.screen {
		h.table = func() render.Options {
			o := options()
			o.MaxRows, o.Expanded, o.Null = v.MaxRows, v.Expanded, v.Null
			if stdio.IsTerminal(q.std.in) {
				o.Page, o.PageWide = v.Page, v.PageCut
			}
			return o
		}
	}
	return h
}

// historyFile returns the path of the prompt's history file: $RAINSQL_HISTORY, or a file in the XDG
// state directory.
func historyFile() string {
	if path, ok := os.LookupEnv("RAINSQL_HISTORY"); ok {
		return path
	}
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "rainsql", "history")
	}
	if home, err := os.UserHomeDir(); err == nil {
		return filepath.Join(home, ".local", "state", "rainsql", "history")
	}
	return ""
}

// startupFile returns the path of the prompt's startup script: $RAINSQLRC or ~/.rainsqlrc.
func startupFile() string {
	if path, ok := os.LookupEnv("RAINSQLRC"); ok {
		return path
	}
	if home, err := os.UserHomeDir(); err == nil {
		return filepath.Join(home, ".rainsqlrc")
	}
	return ""
}
