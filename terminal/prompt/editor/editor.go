// Package editor is the prompt's multiline editor, with syntax highlighting, completion and
// searchable history. It knows nothing about RQL. The caller decides how text is highlighted, when
// input is complete and how it is run. Bubble Tea (charm.land/bubbletea/v2) handles key decoding,
// raw mode, resizing and incremental redrawing.
//
// Existing editors are single-line or unmaintained, except for reeflective/readline, which redraws
// all text on every keystroke and cannot scroll text that is taller than the screen. Pasting a
// 200-line script made that library write 2.7 MB to the terminal, compared with 1 KB for this
// editor.
package editor

import (
	"context"
	"errors"
	"io"
	"os"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
)

// Config configures an editor. Its functions are called from a single goroutine.
type Config struct {
	Prompt   string // shown before the first line
	Continue string // shown before other lines; must be as wide as Prompt
	Color    bool   // whether to style the prompts

	// Finished reports whether text is complete. If so, Enter submits it instead of inserting a
	// newline.
	Finished func(text string) bool
	// Run is called with each complete input. The terminal is restored to its original mode, the
	// cursor is in the first column, and the input has been erased (RenderInput can redraw it). Run
	// returns the initial text for the next input, usually "", and whether to continue.
	Run func(text string) (rest string, again bool)
	// Complete returns the candidates that can replace text[from:to] around the cursor. It may be
	// nil.
	Complete func(text string, at int) (from, to int, items []Item)
	// Colour returns sorted, nonoverlapping highlighting spans for text. It may be nil.
	Colour  func(text string) []Span
	History History
	// Stuck is the hint shown when the user appears to be trying to submit incomplete input.
	Stuck string
}

// An Item is a completion candidate.
type Item struct {
	Text   string // text to insert
	Detail string // description shown next to the text
	Open   bool   // do not insert a space after the text
}

// A Span is a styled range of text. Style holds SGR parameters, such as "1;34".
type Span struct {
	From, To int // byte offsets
	Style    string
}

// Run runs the editor on the terminal with the given input and output. It returns when Config.Run
// requests it, when Ctrl-D is pressed on empty input, or when ctx is done.
func Run(ctx context.Context, in, out *os.File, cfg Config) error {
	m := newModel(cfg)
	screen := &screen{File: out}
	m.drawn = screen.writes.Load
	// The caller handles signals, because Ctrl-C raises SIGINT while a query is running.
	p := tea.NewProgram(m, tea.WithContext(ctx), tea.WithInput(in), tea.WithOutput(screen), tea.WithoutSignalHandler())
	_, err := p.Run()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return errors.Join(err, m.failed)
}

// model is the editor's state. It implements tea.Model.
type model struct {
	cfg    Config
	buf    buffer
	recall historyWalk
	menu   *menu
	search *search

	hint          string // shown below the text until the next key
	width, height int
	top           int // first visible row when the text is taller than the screen

	running bool         // Config.Run is in progress
	drawn   func() int64 // returns the number of writes to the screen
	typed   []tea.Msg    // keys typed while Config.Run is in progress
	failed  error        // error from releasing or restoring the terminal
}

func newModel(cfg Config) *model {
	m := &model{cfg: cfg, width: 80, height: 24, drawn: func() int64 { return 0 }}
	m.recall.history = cfg.History
	m.beginInput()
	return m
}

// beginInput resets the editor for a new input.
func (m *model) beginInput() {
	m.buf.set("")
	m.recall.reset()
	m.menu, m.search, m.top = nil, nil, 0
}

// Init implements tea.Model.
func (m *model) Init() tea.Cmd { return nil }

// finished is the message sent when Config.Run returns.
type finished struct{ again bool }

// Update implements tea.Model.
func (m *model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = msg.Width, msg.Height
	case finished:
		m.running = false
		if !msg.again {
			return m, tea.Quit
		}
		waiting := m.typed
		m.typed = nil
		cmds := []tea.Cmd{m.watch()}
		for i, w := range waiting {
			if m.running {
				m.typed = append(m.typed, waiting[i:]...)
				break
			}
			cmds = append(cmds, m.runAction(m.input(w)))
		}
		return m, tea.Batch(cmds[0], tea.Sequence(cmds[1:]...))
	case writesBefore:
		if !m.running && m.drawn() == int64(msg) {
			return m, m.release(func() bool { return true })
		}
	case tea.KeyPressMsg, tea.PasteMsg:
		if m.running {
			m.typed = append(m.typed, msg)
			return m, nil
		}
		return m, m.runAction(m.input(msg))
	}
	return m, nil
}

func (m *model) input(msg tea.Msg) action {
	switch msg := msg.(type) {
	case tea.PasteMsg:
		m.paste(msg.Content)
	case tea.KeyPressMsg:
		return m.key(msg)
	}
	return none
}

func (m *model) runAction(a action) tea.Cmd {
	switch a {
	case accept:
		return m.runInput()
	case cancel:
		return m.abandonInput("^C")
	case quit:
		return tea.Quit
	case clear:
		// The renderer moves relative to its last known cursor position and never above its first
		// line, so move the cursor home before it redraws.
		return tea.Sequence(tea.Raw("\x1b[2J\x1b[H"), tea.ClearScreen)
	case suspend:
		return tea.Suspend
	}
	return nil
}

// settleTime is a short delay that lets the key reader deliver the keys that it has already read.
// Without this delay, releasing the terminal would block on the reader for much longer.
const settleTime = 3 * time.Millisecond

// runInput releases the terminal and passes the input to Config.Run.
func (m *model) runInput() tea.Cmd {
	run := m.release(func() (again bool) {
		again = m.finishInput()
		// If the typed-ahead input is complete, run it immediately, without reacquiring the
		// terminal in between.
		for again && m.takeTypedAhead() {
			again = m.finishInput()
		}
		return again
	})
	return func() tea.Msg {
		time.Sleep(settleTime)
		return run()
	}
}

// release releases the terminal, calls the given function, and reacquires the terminal.
func (m *model) release(do func() (again bool)) tea.Cmd {
	m.running = true
	again := false
	return tea.Exec(command(func() {
		again = do()
		// Bubble Tea 2.1 stops its render ticker asynchronously, and the stop must happen before
		// the ticker is restarted. See also writesBefore.
		time.Sleep(settleTime)
	}), func(err error) tea.Msg {
		m.failed = err
		return finished{again && err == nil}
	})
}

// writesBefore is a Bubble Tea message that is sent shortly after the terminal is reacquired. It
// holds the write count at the time of reacquisition. If nothing has been written since then, the
// render ticker was stopped too late, and the editor restarts it by releasing the terminal again.
type writesBefore int64

// unseenAfter is how long to wait for a redraw. It exceeds the longest normal redraw delay.
const unseenAfter = 100 * time.Millisecond

func (m *model) watch() tea.Cmd {
	before := m.drawn()
	return tea.Tick(unseenAfter, func(time.Time) tea.Msg { return writesBefore(before) })
}

// screen wraps the terminal and counts writes to it.
type screen struct {
	*os.File
	writes atomic.Int64
}

// Write implements io.Writer.
func (s *screen) Write(p []byte) (int, error) {
	s.writes.Add(1)
	return s.File.Write(p)
}

// finishInput adds the input to the history and passes it to Config.Run.
func (m *model) finishInput() (again bool) {
	text := m.buf.text
	m.cfg.History.Add(text)
	m.beginInput()
	rest, again := m.cfg.Run(text)
	m.buf.set(rest)
	return again
}

// takeTypedAhead processes typed-ahead keys and reports whether they complete an input. It stops at
// Tab or a control key, leaving that key and the rest for the editor.
func (m *model) takeTypedAhead() bool {
	for i, msg := range m.typed {
		k, ok := msg.(tea.KeyPressMsg)
		if ok && (k.Mod.Contains(tea.ModCtrl) && k.Keystroke() != "ctrl+j" || k.Code == tea.KeyTab) {
			m.typed = m.typed[i:]
			return false
		}
		if m.input(msg) == accept {
			m.typed = m.typed[i+1:]
			return true
		}
	}
	m.typed = nil
	return false
}

// command adapts a function to tea.ExecCommand.
type command func()

func (c command) Run() error        { c(); return nil }
func (command) SetStdin(io.Reader)  {}
func (command) SetStdout(io.Writer) {}
func (command) SetStderr(io.Writer) {}

// abandonInput handles Ctrl-C. It leaves the text on the screen and starts a new input.
func (m *model) abandonInput(mark string) tea.Cmd {
	text := RenderInput(m.cfg, m.buf.text+mark, m.width)
	m.beginInput()
	return tea.Println(text)
}
