package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// streams are the process's standard files.
type streams struct {
	in       *os.File
	out, err *os.File
}

func (s streams) printer() stdio.Printer { return stdio.Printer{Out: s.out, Err: s.err} }

// Exit statuses.
const (
	exitDone        = 0
	exitFailed      = 1
	exitUsage       = 2
	exitUnreachable = 3
	exitInterrupted = 130
)

func usagef(format string, args ...any) error { return errkind.Usage.Errorf(format, args...) }

// run is the program: it returns the exit status.
func run(args []string, std streams) int {
	ctx, sig := catchSignals()
	defer sig.stop()
	c := &commonFlags{std: std, signals: sig}
	cmd := newRoot(c)
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // a shell asks, for Tab
		registerCompletions(cmd, c)
	}
	cmd.SetArgs(args)
	cmd.SetIn(std.in)
	cmd.SetOut(std.out)
	cmd.SetErr(std.err)
	err := cmd.ExecuteContext(ctx)
	switch {
	case err == nil:
		return exitDone
	case errors.Is(err, errInterrupted):
		fmt.Fprintln(std.err, "interrupted")
		return exitInterrupted
	case errors.Is(err, stdio.ErrBrokenPipe):
		return exitFailed // the reader has what it wanted; a message would be noise
	case errors.Is(err, errDiffers):
		return exitFailed // the difference was shown
	case errors.Is(err, admin.ErrProblems):
		return exitFailed // the damage was shown
	case errors.Is(err, admin.ErrNoSuchFile):
		return exitUsage
	case errors.Is(err, admin.ErrIncomplete), errors.Is(err, admin.ErrNoMatch):
		return exitFailed // the parts that were not searched were named
	case errkind.Of(err) == errkind.Usage:
		fmt.Fprintf(std.err, "rainsql: %s\nrun 'rainsql --help' for how to use it\n", std.printer().FitNotice(firstLine(err)))
		return exitUsage
	}
	fmt.Fprintln(std.err, std.printer().FitNotice(err.Error()))
	if errors.Is(err, client.ErrUnreachable) {
		return exitUnreachable
	}
	return exitFailed
}

func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

func newRoot(c *commonFlags) *cobra.Command {
	std := c.std
	q := &queryFlags{commonFlags: c}
	version := false
	root := &cobra.Command{
		Use:   "rainsql [-f FILE | -c TEXT]…",
		Short: "Query files with RQL, here or on a cluster",
		Long: `rainsql runs RQL, a small declarative language, over files.

  rainsql -c "FROM './logs.csv' FILTER status >= 500 LIMIT 10"
  rainsql -f query.rql
  rainsql explain -f query.rql

Without -f and -c it opens a prompt on a terminal, else it runs the script on
standard input. With --connect queries run on a cluster, over the files that
'rainsql fs put' has put there. Rows go to standard output, everything else to
standard error. 'rainsql help tutorial' is where to begin, and 'rainsql help
topics' lists what else there is to read.`,
		Args:          noArgs,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if version {
				return printVersion(std, false)
			}
			return q.run(cmd)
		},
	}
	q.register(root, true)
	c.register(root)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return errkind.Usage.Wrap(err) })
	// Cobra's own --version brings text/template, with which the linker keeps
	// every method of every type: a third more program.
	root.Flags().BoolVar(&version, "version", false, "show the version; 'rainsql version' shows more")
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetUsageFunc(std.usage)
	root.SetHelpCommand(newHelp(std, c.signals))
	root.AddCommand(newExplain(c), newDescribe(c), newConvert(c), newFS(c), newFmt(std), newGen(std), newVersion(std), newCompletion(std), newServe(c), newServer(c), newCert(std))
	root.AddCommand(newBackupCommands(c)...)
	addClusterCommands(root, std)
	return root
}

func noArgs(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return nil
	case cmd.Flags().Lookup("command") == nil:
		return usagef("%s takes no %q", cmd.CommandPath(), args[0])
	case cmd.Flags().Changed("command"):
		return usagef("the text behind -c ends before %q, at a blank or a quote: %s", args[0], inShell)
	case strings.ContainsFunc(args[0], unicode.IsSpace):
		return usagef("%s takes a query behind -c: %s -c \"FROM …\"", cmd.CommandPath(), cmd.CommandPath())
	case cmd.HasParent():
		return usagef("%s takes no %q; for a script write %s -f %s", cmd.CommandPath(), args[0], cmd.CommandPath(), args[0])
	}
	return usagef("unknown command %q; to run a script write rainsql -f %s", args[0], args[0])
}

func isRegularFile(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular()
}
