package main

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/terminal/manual"
	"github.com/rainsql/rainsql/terminal/pager"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// maxTextWidth is the width beyond which lines of text are hard to read.
const maxTextWidth = 100

// newHelp is the command help: of commands what cobra knows, of all else the manual.
func newHelp(std streams, sig *interrupts) *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show help on a command, verb, function, error, …",
		Long: `help tells about a command of rainsql (rainsql help fs put) or a topic of the
manual: a verb (rainsql help filter), a function (rainsql help substring), a
setting, an option, a type, a task (rainsql help disk full). 'rainsql help
topics' lists them, 'rainsql help tutorial' is where to begin.`,
		ValidArgsFunction: completeHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := strings.Join(args, " ")
			topic, err := manual.Find(name)
			found, rest, e := cmd.Root().Find(strings.Fields(strings.ToLower(name)))
			if e != nil || len(rest) > 0 {
				if err != nil {
					return suggestCommands(cmd.Root(), err)
				}
				return std.page(cmd.Context(), sig, "", topic)
			}
			found.InitDefaultHelpFlag()
			found.InitDefaultVersionFlag()
			if err != nil || len(args) == 0 {
				return found.Help()
			}
			var usage strings.Builder // a command and a topic of one name: both
			found.SetOut(&usage)
			defer found.SetOut(nil)
			if err := found.Help(); err != nil {
				return err
			}
			return std.page(cmd.Context(), sig, usage.String()+"\n", topic)
		},
	}
}

// page writes a topic behind a text; on a terminal that it is too long for it goes to a pager.
func (s streams) page(ctx context.Context, sig *interrupts, before string, topic manual.Topic) error {
	screen := stdio.IsTerminal(s.out)
	var sb strings.Builder
	sb.WriteString(before)
	if err := manual.Render(&sb, topic, s.textWidth(), screen && stdio.SupportsDrawing()); err != nil {
		return err
	}
	if _, lines := stdio.ScreenSize(s.out); screen && os.Getenv("TERM") != "dumb" && strings.Count(sb.String(), "\n") >= lines {
		if pager.Show(ctx, s.out, sig.giveTerminal, sb.String()) {
			return nil
		}
	}
	_, err := io.WriteString(s.printer(), sb.String())
	return err
}

// suggestCommands adds commands to the suggestions for a mistyped topic of help.
func suggestCommands(root *cobra.Command, err error) error {
	var missing *manual.NotFoundError
	if !errors.As(err, &missing) {
		return err
	}
	var names []string
	for _, c := range root.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	if near := suggest.Nearest(missing.Name, names); near != "" && !slices.Contains(missing.Near, near) {
		missing.Near = slices.Insert(missing.Near, 0, near)
	}
	missing.List = "rainsql help topics"
	return errkind.Usage.Wrap(err)
}

// completeHelp offers the commands, then the topics.
func completeHelp(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var list []cobra.Completion
	if at, rest, err := cmd.Root().Find(args); err == nil && len(rest) == 0 {
		for _, c := range at.Commands() {
			if c.IsAvailableCommand() && strings.HasPrefix(c.Name(), word) {
				list = append(list, cobra.CompletionWithDesc(c.Name(), c.Short))
			}
		}
	}
	if len(args) == 0 {
		low := strings.ToLower(word)
		for _, t := range manual.Topics() {
			name := strings.ToLower(t.Name)
			if strings.HasPrefix(name, low) && !strings.Contains(name, " ") && (word != "" || t.Kind != manual.Function && t.Kind != manual.Command) {
				list = append(list, cobra.CompletionWithDesc(word+name[len(low):], t.Title))
			}
		}
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}
