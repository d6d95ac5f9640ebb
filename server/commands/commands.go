// Package commands defines the commands that inspect and change a cluster, including their
// arguments, flags, help and required roles. The command line and the HTTP route /cluster/COMMAND
// are both built from these definitions, so they accept the same input. Package admin implements
// the commands.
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

// DefaultWait is the default value of --wait.
const DefaultWait = 10 * time.Second

// An Action runs a command. The number of arguments has already been checked.
type Action func(ctx context.Context, a *admin.Admin, args []string) error

// A Command describes a cluster command.
type Command struct {
	Name        string // full name, such as "job show"
	Args        string // argument synopsis for the usage line
	Short, Long string
	MinArgs     int
	MaxArgs     int
	// Role is the minimum role for an HTTP request. If it is None, the command is not served over
	// HTTP. A command that requires more than Read modifies the cluster and must be sent with POST.
	Role identity.Role
	// HasFormat is set if the command prints a table and therefore accepts --format.
	HasFormat bool
	// IsStreamed is set if --wait does not limit how long the command runs.
	IsStreamed bool
	// Wait overrides DefaultWait if it is nonzero.
	Wait time.Duration

	// Set the bind field for a command that defines flags, and the run field for any other command.
	run  Action
	bind func(*pflag.FlagSet) Action
}

// Bind registers the command's flags and returns an action that uses their values.
func (c Command) Bind(fl *pflag.FlagSet) Action {
	run := c.run
	if c.bind != nil {
		run = c.bind(fl)
	}
	if !c.HasFormat {
		return run
	}
	format := fl.String("format", "", "output format, such as table, csv or json")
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

// oneArg adapts a method that takes one argument. An omitted optional argument is passed as "".
func oneArg(run func(*admin.Admin, context.Context, string) error) Action {
	return func(ctx context.Context, a *admin.Admin, args []string) error {
		if slices.Contains(args, "") {
			return errkind.Usage.New("the argument must not be empty")
		}
		return run(a, ctx, strings.Join(args, ""))
	}
}

// All returns all cluster commands.
func All() []Command { return slices.Concat(nodeCommands(), jobCommands(), otherCommands()) }

func nodeCommands() []Command {
	return []Command{
		{
			Name: "status", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Status),
			Short: "Show cluster health and suggested fixes", Long: statusText,
		},
		{
			Name: "nodes", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Nodes),
			Short: "List the nodes with their Raft and gossip states",
		},
		{
			Name: "suspects", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Suspects),
			Short: "List unreachable nodes that are not yet marked down",
		},
		{
			Name: "ring", Role: identity.Read, HasFormat: true, run: noArgs((*admin.Admin).Ring),
			Short: "List each node's share of the file store's hash ring",
		},
		{
			Name: "leave", Args: "[NODE]", MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Leave),
			Short: "Permanently remove a node from the cluster", Long: leaveText,
		},
		{
			Name: "lead", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin, run: oneArg((*admin.Admin).Lead),
			Short: "Transfer cluster leadership to a node", Long: leadText,
		},
		{
			Name: "cordon", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin,
			run:   oneArg((*admin.Admin).Cordon),
			Short: "Stop scheduling new work on a node", Long: cordonText,
		},
		{
			Name: "uncordon", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin,
			run:   oneArg((*admin.Admin).Uncordon),
			Short: "Resume scheduling work on a cordoned or drained node",
		},
		{
			Name: "drain", Args: "NODE", MinArgs: 1, MaxArgs: 1, Role: identity.Admin,
			run:   oneArg((*admin.Admin).Drain),
			Wait:  5 * time.Minute,
			Short: "Move all work off a node and wait until it is idle", Long: drainText,
		},
	}
}

func jobCommands() []Command {
	return []Command{
		{
			Name: "jobs", Role: identity.Read, HasFormat: true, bind: bindJobs,
			Short: "List a cluster's continuous jobs and queries", Long: jobsText,
		},
		{
			Name: "job show", Args: "NAME|ID", MinArgs: 1, MaxArgs: 1, Role: identity.Read, HasFormat: true,
			bind:  bindJobShow,
			Short: "Show a job and the progress of its stages", Long: showText,
		},
		{
			Name: "job cancel", Args: "ID", MinArgs: 1, MaxArgs: 1, Role: identity.Write,
			run:   oneArg((*admin.Admin).CancelJob),
			Short: "Cancel a query by ID", Long: cancelText,
		},
		{
			Name: "job pause", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.Write,
			run:   oneArg((*admin.Admin).PauseJob),
			Short: "Pause a continuous job", Long: pauseText,
		},
		{
			Name: "job resume", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.Write,
			run:   oneArg((*admin.Admin).ResumeJob),
			Short: "Resume a continuous job", Long: resumeText,
		},
		{
			Name: "job drop", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.Write, bind: bindJobDrop,
			Short: "Delete a continuous job", Long: dropText,
		},
		{
			Name: "tasks", Args: "[JOB]", MaxArgs: 1, Role: identity.Read, HasFormat: true,
			run:   oneArg((*admin.Admin).Tasks),
			Short: "List running query tasks", Long: tasksText,
		},
		{
			Name: "task kill", Args: "ID", MinArgs: 1, MaxArgs: 1, Role: identity.Admin,
			run:   oneArg((*admin.Admin).KillTask),
			Short: "Kill a task as if its node had failed", Long: killText,
		},
	}
}

func otherCommands() []Command {
	return []Command{
		{
			Name: "grep", Args: "PATTERN [FILE…]", MinArgs: 1, MaxArgs: 1024, Role: identity.Read, IsStreamed: true,
			bind:  bindGrep,
			Short: "Search the log files on all servers", Long: grepText,
		},
		{
			Name: "logs", Args: "[FILE…]", MaxArgs: 1024, Role: identity.Read, IsStreamed: true, bind: bindLogs,
			Short: "Show the logs of all servers, merged by timestamp", Long: logsText,
		},
		{
			Name: "set", Args: "[NAME VALUE]", MaxArgs: 2, Role: identity.Admin, HasFormat: true, run: set,
			Short: "Change or list cluster settings", Long: setText,
		},
		{
			Name: "token add", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.None, bind: bindTokenAdd,
			Short: "Create a token and print its secret, which is shown only once",
		},
		{
			Name: "token ls", Role: identity.None, HasFormat: true, run: noArgs((*admin.Admin).Tokens),
			Short: "List the tokens, without their secrets",
		},
		{
			Name: "token rm", Args: "NAME", MinArgs: 1, MaxArgs: 1, Role: identity.None,
			run:   oneArg((*admin.Admin).RemoveToken),
			Short: "Revoke a token",
		},
	}
}

func bindJobs(fl *pflag.FlagSet) Action {
	epochsOf := fl.String("epochs", "", "list only the most recent epochs of the continuous job `NAME`")
	return func(ctx context.Context, a *admin.Admin, _ []string) error { return a.Jobs(ctx, *epochsOf) }
}

func bindJobShow(fl *pflag.FlagSet) Action {
	var detail admin.JobDetail
	fl.BoolVar(&detail.Tasks, "tasks", false, "list tasks instead of stages")
	fl.BoolVar(&detail.Stages, "stages", false, "for a continuous job, list the stages of its last epoch")
	return func(ctx context.Context, a *admin.Admin, args []string) error { return a.ShowJob(ctx, args[0], detail) }
}

func bindJobDrop(fl *pflag.FlagSet) Action {
	drain := fl.Bool("drain", false, "wait for the job to write its pending results first")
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
		return errkind.Usage.Errorf("usage: rainsql set %s VALUE; run 'rainsql set' to list the current values",
			args[0])
	}
	return a.Set(ctx, args[0], args[1])
}
