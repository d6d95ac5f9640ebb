package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rainsql/rainsql/terminal/stdio"
)

// plainWidth is the text width used when the output is not a terminal.
const plainWidth = 79

// textWidth returns the width at which to wrap help text on standard output.
func (s streams) textWidth() int {
	if !stdio.IsTerminal(s.out) {
		return plainWidth
	}
	columns, _ := stdio.ScreenSize(s.out)
	return min(columns, maxTextWidth)
}

// usage prints a command's synopsis, subcommands and flags, wrapped to the text width.
func (s streams) usage(c *cobra.Command) error {
	var sb strings.Builder
	sb.WriteString("Usage:\n")
	if c.Runnable() {
		fmt.Fprintf(&sb, "  %s\n", c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&sb, "  %s COMMAND\n\nCommands:\n", c.CommandPath())
		for _, sub := range c.Commands() {
			if sub.IsAvailableCommand() || sub.Name() == "help" {
				fmt.Fprintf(&sb, "  %-*s  %s\n", sub.NamePadding(), sub.Name(), sub.Short)
			}
		}
	}
	flags := func(title string, set *pflag.FlagSet) {
		if set.HasAvailableFlags() {
			fmt.Fprintf(&sb, "\n%s:\n%s\n", title, strings.TrimRight(set.FlagUsagesWrapped(s.textWidth()), " \n"))
		}
	}
	flags("Flags", c.LocalFlags())
	for p := c.Parent(); p != nil; p = p.Parent() {
		title := "Global flags"
		if p.HasParent() {
			title = "Flags inherited from " + p.Name()
		}
		flags(title, p.PersistentFlags())
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&sb, "\nRun '%s help%s COMMAND' for more information about a command.\n",
			c.Root().Name(), strings.TrimPrefix(c.CommandPath(), c.Root().Name()))
	}
	_, err := fmt.Fprint(c.OutOrStderr(), sb.String())
	return err
}
