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

// maxTextWidth limits the width of help text, because longer lines are hard to read.
const maxTextWidth = 100

// newHelp returns the help command, which uses cobra's help for commands and the manual for all
// other topics.
func newHelp(std streams, sig *interrupts) *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show help for a command, verb, function, error or other topic",
		Long: `Show help for a command (rainsql help fs put) or a topic in the manual. Topics
include verbs (rainsql help filter), functions (rainsql help substring),
settings, options, types and tasks (rainsql help disk full). Run 'rainsql help
topics' for a list, or 'rainsql help tutorial' to get started.`,
		ValidArgsFunction: completeHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := strings.Join(args, " ")
			found, rest, err := cmd.Root().Find(strings.Fields(strings.ToLower(name)))
			if err != nil || len(rest) > 0 {
				topic, err := manual.Find(name)
				if err != nil {
					return suggestCommands(cmd.Root(), err)
				}
				return std.page(cmd.Context(), sig, "", topic)
			}
			found.InitDefaultHelpFlag()
			found.InitDefaultVersionFlag()
			topic, ok := manual.Lookup(name)
			if !ok {
				return found.Help()
			}
			var usage strings.Builder // the name is both a command and a topic; show both
			found.SetOut(&usage)
			defer found.SetOut(nil)
			if err := found.Help(); err != nil {
				return err
			}
			return std.page(cmd.Context(), sig, usage.String()+"\n", topic)
		},
	}
}

// page prints the given introductory text followed by a help topic. It uses a pager if the output
// is a terminal and the text does not fit on the screen.
func (s streams) page(ctx context.Context, sig *interrupts, before string, topic manual.Topic) error {
	screen := stdio.IsTerminal(s.out)
	var sb strings.Builder
	sb.WriteString(before)
	if err := manual.Render(&sb, topic, s.textWidth(), screen && stdio.SupportsDrawing()); err != nil {
		return err
	}
	if _, lines := stdio.ScreenSize(s.out); screen && os.Getenv("TERM") != "dumb" &&
		strings.Count(sb.String(), "\n") >= lines {
		if pager.Show(ctx, s.out, sig.giveTerminal, sb.String()) {
			return nil
		}
	}
	_, err := io.WriteString(s.printer(), sb.String())
	return err
}

// suggestCommands adds similar command names to the suggestions for an unknown help topic.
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

// completeHelp completes command names and help topics.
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
			if strings.HasPrefix(name, low) && !strings.Contains(name, " ") &&
				(word != "" || t.Kind != manual.Function && t.Kind != manual.Command) {
				list = append(list, cobra.CompletionWithDesc(word+name[len(low):], t.Title))
			}
		}
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}
