package prompt

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/rainsql/rainsql/internal/suggest"
)

// A promptCommand is a backslash command.
type promptCommand struct {
	name, argument, description string
	run                         func(s *Shell, ctx context.Context, argument string) error
}

// commands returns all commands in the order that \? lists them. It is a function to avoid an
// initialization cycle with \?.
func commands() []promptCommand {
	return []promptCommand{
		{`\?`, "", "show this list", (*Shell).listCommands},
		{`\h`, "[TOPIC]", "show help on a topic, or list the topics", (*Shell).help},
		{`\q`, "", "quit (also exit, quit or Ctrl-D)", func(*Shell, context.Context, string) error { return errQuit }},
		{`\d`, "[FILE]", "describe a file or LET, or list stored files and LETs", (*Shell).describe},
		{`\df`, "[PATTERN]", "list matching functions, as in \\df date*", (*Shell).functions},
		{`\set`, "[NAME VALUE]", "change or list settings and parameters ($NAME)", (*Shell).set},
		{`\format`, "[FORMAT]", "set the output format, such as table, csv or json", (*Shell).format},
		{`\x`, "[on|off]", "toggle expanded display (one line per column)", (*Shell).expanded},
		{`\pager`, "[auto|on|off]", "use a pager for long results ('on' includes wide results)", (*Shell).setPager},
		{`\timing`, "[on|off]", "show elapsed time and rows read for each statement", (*Shell).timing},
		{`\o`, "[FILE]", "send results to a file, or back to the screen", (*Shell).output},
		{`\e`, "", "edit the current or last statement in an editor", (*Shell).edit},
		{`\i`, "FILE", "run a script, which may also contain commands", (*Shell).includeCommand},
		{`\watch`, "[SECONDS]", "repeat the last statements until Ctrl-C", (*Shell).watch},
		{`\!`, "COMMAND", "run a shell command", (*Shell).system},
	}
}

// command runs the backslash command with the given name.
func (s *Shell) command(ctx context.Context, word, argument string) error {
	all := commands()
	names := make([]string, len(all))
	for i, c := range all {
		if c.name == word {
			return c.run(s, ctx, argument)
		}
		names[i] = c.name
	}
	if word[0] == '.' {
		return fmt.Errorf(`unknown command %s: commands start with \; type \? for a list`, word)
	}
	if near := suggest.Nearest(word, names); near != "" && len(word) > 2 {
		return fmt.Errorf(`unknown command %s; did you mean %s? Type \? for a list`, word, near)
	}
	return fmt.Errorf(`unknown command %s; type \? for a list`, word)
}

func (s *Shell) listCommands(context.Context, string) error {
	var sb strings.Builder
	for _, c := range commands() {
		fmt.Fprintf(&sb, "  %-22s %s\n", strings.TrimSpace(c.name+" "+c.argument), c.description)
	}
	sb.WriteString(`
Statements end with ; and can span several lines. LETs and settings last for
the session. Press Tab to complete, Ctrl-R to search the history, Ctrl-C to
discard the input or cancel a query, and Alt-Enter to insert a line break.
`)
	_, err := io.WriteString(s.cfg.Out, sb.String())
	return err
}

// toggle parses "on" or "off". An empty argument inverts the current value.
func toggle(word, argument string, now bool) (bool, error) {
	switch strings.ToLower(argument) {
	case "":
		return !now, nil
	case "on":
		return true, nil
	case "off":
		return false, nil
	}
	return now, fmt.Errorf("%s expects on or off, not %q", word, argument)
}

func (s *Shell) includeCommand(ctx context.Context, argument string) error {
	path := unquote(argument)
	if path == "" {
		return fmt.Errorf(`\i requires a script name, as in \i query.rql`)
	}
	return s.include(ctx, path)
}

// system runs a shell command on the terminal. The terminal delivers Ctrl-C directly to the
// command, so the prompt ignores it.
func (s *Shell) system(_ context.Context, argument string) error {
	if argument == "" {
		return fmt.Errorf(`\! requires a shell command, as in \! ls`)
	}
	defer s.cfg.Aside()()
	cmd := exec.CommandContext(s.program, "sh", "-c", argument)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.Stdout, cmd.Stderr = s.cfg.Screen, s.cfg.Screen
	if s.cfg.In != nil { // nil when standard input holds the script
		cmd.Stdin = s.cfg.In
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf(`\! %s: %w`, argument, err)
	}
	return nil
}

// unquote removes quotes from an argument, or expands a leading ~/.
func unquote(argument string) string {
	argument = strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(argument), ";"))
	if n := len(argument); n >= 2 && argument[0] == argument[n-1] && (argument[0] == '\'' || argument[0] == '"') {
		quote := argument[:1]
		return strings.ReplaceAll(argument[1:n-1], quote+quote, quote)
	}
	if rest, ok := strings.CutPrefix(argument, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return home + "/" + rest
		}
	}
	return argument
}
