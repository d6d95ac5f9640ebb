// Package commands defines the commands that inspect and change a cluster: their arguments, flags,
// help and required roles. The command line and the HTTP route /cluster/COMMAND are both built from
// this table, so they accept the same input. Package admin does the work.
package commands

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// DefaultWait is the default of --wait.
const DefaultWait = 10 * time.Second

// Action runs a command with its arguments, whose number has been checked.
type Action func(ctx context.Context, a *admin.Admin, args []string) error

// Command describes a command.
type Command struct {
	Name        string // with its group, as in "job show"
	Args        string // for the usage line
	Short, Long string
	MinArgs     int
	MaxArgs     int
	// Role is what an HTTP request needs; with None the command is not served over HTTP. A command
	// that needs more than Read changes something, and must be sent with POST.
	Role identity.Role
	// HasFormat is set if the command prints a table, and so takes --format.
	HasFormat bool
	// IsStreamed is set if --wait does not limit how long the command runs.
	IsStreamed bool
	// Wait replaces DefaultWait.
	Wait time.Duration

	// A command has run if it has no flags of its own, and bind otherwise.
	run  Action
	bind func(*pflag.FlagSet) Action
}

// Bind registers the command's flags, and returns the action that uses their values.
func (c Command) Bind(fl *pflag.FlagSet) Action {
	run := c.run
	if c.bind != nil {
		run = c.bind(fl)
	}
	if !c.HasFormat {
		return run
	}
	format := fl.String("format", "", "table, csv, json, … as for queries")
	return func(ctx context.Context, a *admin.Admin, args []string) error {
		if err := stdio.CheckFormat(*format); err != nil {
			return err
		}
		a.Format = *format
		return run(ctx, a, args)
	}
}

func noArgs(run func(*admin.Admin, context.Context) error) Action {
	return func(ctx context.Context, a *admin.Admin, _ []string) error { return run(a, ctx) }
}

// oneArg adapts a method with one argument, which is "" if it is optional and missing.
func oneArg(run func(*admin.Admin, context.Context, string) error) Action {
	return func(ctx context.Context, a *admin.Admin, args []string) error {
		if slices.Contains(args, "") {
			return errkind.Usage.New("the argument is empty")
		}
		return run(a, ctx, strings.Join(args, ""))
	}
}

// All returns the commands.
func All() []Command { return slices.Concat(nodeCommands(), jobCommands(), otherCommands()) }

func nodeCommands() []Command {
	return []Command{
		{
			Name: "status", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Status),
			Short: "Show whether a cluster is well, and what helps if not", Long: statusText,
		},
		{
			Name: "nodes", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Nodes),
			Short: "List the nodes with their state in the log and in gossip",
		},
		{
			Name: "suspects", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Suspects),
			Short: "List nodes that are dead in gossip but not in the log",
		},
		{
			Name: "ring", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Ring),
			Short: "List each node's share of the file store's hash ring",
		},
		{
			Name: "leave", Args: "[NODE]", MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Leave),
			Short: "Remove a node for good (default: that of --connect)", Long: leaveText,
		},
		{
			Name: "lead", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Lead),
			Short: "Have a node lead the cluster", Long: leadText,
		},
		{
			Name: "cordon", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Cordon),
			Short: "Give a node no new work", Long: cordonText,
		},
		{
			Name: "uncordon", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Uncordon),
			Short: "Give a node work again, after cordon or drain",
		},
		{
			Name: "drain", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Drain),
			Wait:  5 * time.Minute,
			Short: "Take all work from a node, and wait until it has none", Long: drainText,
		},
	}
}

func jobCommands() []Command {
	return []Command{
		{
			Name: "jobs", Role: identity.Read, HasFormat: true, bind: bindJobs,
			Short: "List the continuous jobs and queries of a cluster", Long: jobsText,
		},
		{
			Name: "job show", Args: "NAME|ID", MinArgs: 1, MaxArgs: 1, Role: identity.Read, HasFormat: true, bind: bindJobShow,
			Short: "Show a job and the progress of its stages", Long: showText,
		},
		{
			Name: "job cancel", Args: "ID", MinArgs: 1, MaxArgs: 1, Role: identity.Write, run: oneArg((*admin.Admin).CancelJob),
			Short: "Cancel a query by its id", Long: cancelText,
		},
		{
			Name: "job pause", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.Write, run: oneArg((*admin.Admin).PauseJob),
			Short: "Pause a continuous job", Long: pauseText,
		},
		{
			Name: "job resume", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.Write, run: oneArg((*admin.Admin).ResumeJob),
			Short: "Resume a continuous job", Long: resumeText,
		},
		{
			Name: "job drop", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.Write, bind: bindJobDrop,
			Short: "Delete a continuous job", Long: dropText,
		},
		{
			Name: "tasks", Args: "[JOB]", MaxArgs: 1, Role: identity.Read, HasFormat: true, run: oneArg((*admin.Admin).Tasks),
			Short: "List the running tasks of queries", Long: tasksText,
		},
		{
			Name: "task kill", Args: "ID", MinArgs: 1, MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).KillTask),
			Short: "Make a task fail as if its node had died", Long: killText,
		},
	}
}

func otherCommands() []Command {
	return []Command{
		{
			Name: "grep", Args: "PATTERN [FILE…]", MinArgs: 1, MaxArgs: 1024, Role: identity.Read, IsStreamed: true, bind: bindGrep,
			Short: "Search the log files on all servers", Long: grepText,
		},
		{
			Name: "logs", Args: "[FILE…]", MaxArgs: 1024, Role: identity.Read, IsStreamed: true, bind: bindLogs,
			Short: "Show the logs of all servers, by time", Long: logsText,
		},
		{
			Name: "set", Args: "[NAME VALUE]", MaxArgs: 2, Role: identity.Admin, HasFormat: true, run: set,
			Short: "Change a setting of the cluster, or list them", Long: setText,
		},
		{
			Name: "token add", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.None, bind: bindTokenAdd,
			Short: "Create a token and print it; it is shown only once",
		},
		{
			Name: "token ls", Role: identity.None, HasFormat: true, run: noArgs((*admin.Admin).Tokens),
			Short: "List the tokens, without their secrets",
		},
		{
			Name: "token rm", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.None, run: oneArg((*admin.Admin).RemoveToken),
			Short: "Revoke a token",
		},
	}
}

func bindJobs(fl *pflag.FlagSet) Action {
	epochsOf := fl.String("epochs", "", "list only the last epochs of the continuous job `NAME`")
	return func(ctx context.Context, a *admin.Admin, _ []string) error { return a.Jobs(ctx, *epochsOf) }
}

func bindJobShow(fl *pflag.FlagSet) Action {
	var detail admin.JobDetail
	fl.BoolVar(&detail.Tasks, "tasks", false, "list tasks instead of stages")
	fl.BoolVar(&detail.Stages, "stages", false, "of a continuous job, list the stages of its last epoch")
	return func(ctx context.Context, a *admin.Admin, args []string) error { return a.ShowJob(ctx, args[0], detail) }
}

func bindJobDrop(fl *pflag.FlagSet) Action {
	drain := fl.Bool("drain", false, "write its pending results first, and wait")
	return func(ctx context.Context, a *admin.Admin, args []string) error { return a.DropJob(ctx, args[0], *drain) }
}

func bindTokenAdd(fl *pflag.FlagSet) Action {
	role := fl.String("role", "read", "role of the token: read, write or admin")
	return func(ctx context.Context, a *admin.Admin, args []string) error { return a.AddToken(ctx, args[0], *role) }
}

func set(ctx context.Context, a *admin.Admin, args []string) error {
	switch len(args) {
	case 0:
		return a.Settings(ctx)
	case 1:
		return errkind.Usage.Errorf("write rainsql set %s VALUE; 'rainsql set' lists the values", args[0])
	}
	return a.Set(ctx, args[0], args[1])
}
