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

// streams holds the standard input, output and error of the process.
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

// run executes the given command line and returns the exit status.
func run(args []string, std streams) int {
	ctx, sig := catchSignals()
	defer sig.stop()
	c := &commonFlags{std: std, signals: sig}
	cmd := newRoot(c)
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // shell completion request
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
		return exitFailed // the reader closed the pipe; exit silently
	case errors.Is(err, errDiffers):
		return exitFailed // the diff was already printed
	case errors.Is(err, admin.ErrProblems):
		return exitFailed // the problems were already printed
	case errors.Is(err, admin.ErrNoSuchFile):
		return exitUsage
	case errors.Is(err, admin.ErrIncomplete), errors.Is(err, admin.ErrNoMatch):
		return exitFailed // any skipped files have already been reported
	case errkind.Of(err) == errkind.Usage:
		fmt.Fprintf(std.err, "rainsql: %s\nrun 'rainsql --help' for usage\n", std.printer().FitNotice(firstLine(err)))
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
		Short: "Run SQL and RQL over files, logs and live streams",
		Long: `rainsql runs SQL and RQL over files, logs and live streams, on one machine or
on a cluster. RQL is a pipeline language: a query is a sequence of verbs.

  rainsql -c "SELECT status, count(*) FROM './logs.csv' GROUP BY status"
  rainsql -c "FROM './logs.csv' FILTER status >= 500 LIMIT 10"
  rainsql -f query.rql
  rainsql explain -f query.rql

Without -f or -c, rainsql opens an interactive prompt, or runs the script on
standard input if that is not a terminal. With --connect, queries run on a
cluster and can read the files uploaded with 'rainsql fs put'. Results go to
standard output, and all other messages go to standard error.

Run 'rainsql help tutorial' to get started, or 'rainsql help topics' for a
list of help topics.`,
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
	// Cobra's built-in --version uses text/template, which prevents the linker from removing unused
	// methods and makes the binary a third larger.
	root.Flags().BoolVar(&version, "version", false, "show the version; run 'rainsql version' for build details")
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetUsageFunc(std.usage)
	root.SetHelpCommand(newHelp(std, c.signals))
	root.AddCommand(newExplain(c), newDescribe(c), newConvert(c), newFS(c), newFmt(std), newGen(std), newVersion(std),
		newCompletion(std), newServe(c), newServer(c), newCert(std))
	root.AddCommand(newBackupCommands(c)...)
	addClusterCommands(root, std)
	return root
}

func noArgs(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return nil
	case cmd.Flags().Lookup("command") == nil:
		return usagef("%s: unexpected argument %q", cmd.CommandPath(), args[0])
	case cmd.Flags().Changed("command"):
		return usagef("unexpected argument %q: the -c query ended at a space or a quote; %s", args[0], shellQuotingHint)
	case strings.ContainsFunc(args[0], unicode.IsSpace):
		return usagef(`pass the query with -c: %s -c "FROM …"`, cmd.CommandPath())
	case cmd.HasParent():
		return usagef("%s: unexpected argument %q; for a script, use %s -f %s",
			cmd.CommandPath(), args[0], cmd.CommandPath(), args[0])
	}
	return usagef("unknown command %q; to run a script, use rainsql -f %s", args[0], args[0])
}

func isRegularFile(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular()
}
