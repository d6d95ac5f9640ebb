package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/server"
	"github.com/rainsql/rainsql/terminal/fsops"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// storeConnectUsage is the help text of --connect for commands that also work on the embedded
// store.
const storeConnectUsage = "connect to the cluster at these HOST:PORT addresses (default $RAINSQL_CONNECT, or the " +
	"embedded store)"

// fsFlags holds the flags of `rainsql fs`.
type fsFlags struct {
	*commonFlags
	cluster clusterFlags
	ops     fsops.Ops
}

func newFS(c *commonFlags) *cobra.Command {
	f := &fsFlags{commonFlags: c, cluster: clusterFlags{std: c.std}}
	c.names = f.names
	cmd := &cobra.Command{
		Use:   "fs",
		Short: "Manage files in the file store",
		Long: `Manage files in the file store (SDFS). Queries read and write stored files by
name, as in FROM 'logs/today.jsonl'. By default, the commands use the embedded
store in the --data directory, which only one process can open at a time. With
--connect, they use a cluster's store.

In a glob pattern, * ? [a-z] and {a,b} match within one path component, and **
matches across components.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usagef("unknown fs command %q; run 'rainsql fs --help' for a list", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	f.cluster.registerConnection(cmd.PersistentFlags(), storeConnectUsage)
	add := func(use, short string, least, most int, run fsAction) *cobra.Command {
		sub := &cobra.Command{Use: use, Short: short, Args: argumentRange(least, most), RunE: f.runner(run)}
		cmd.AddCommand(sub)
		return sub
	}
	put := add("put LOCAL NAME", "Copy a local file or directory into the store", 2, 2, (*fsops.Ops).Put)
	put.Long = putText
	put.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "overwrite existing files")
	get := add("get NAME LOCAL", "Copy a file or directory out of the store", 2, 2, (*fsops.Ops).Get)
	get.Long = getText
	get.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "overwrite existing local files")
	get.Flags().StringVar(&f.ops.From, "from", "", "read only the replicas on this node; works without a quorum")
	add("cat NAME…", "Write files to standard output", 1, -1, (*fsops.Ops).Cat)
	add("append LOCAL NAME", "Append a local file (- for standard input) to a stored file", 2, 2, (*fsops.Ops).Append)
	add("multiappend NAME NODE=LOCAL…", "Append local files from several nodes concurrently", 2, -1,
		(*fsops.Ops).MultiAppend).Long = multiappendText
	ls := add("ls [PATTERN]", "List files", 0, 1, (*fsops.Ops).List)
	ls.Flags().BoolVarP(&f.ops.Long, "long", "l", false, "show size, block count and modification time")
	ls.Flags().StringVar(&f.ops.From, "from", "",
		"list the files that can be read using only this node's replicas; works without a quorum")
	f.formatFlag(ls)
	f.formatFlag(add("stat NAME", "Show a file's metadata", 1, 1, (*fsops.Ops).Stat))
	locate := add("locate NAME", "List a file's blocks and the locations of their replicas", 1, 1, (*fsops.Ops).Locate)
	locate.Long = locateText
	f.formatFlag(locate)
	store := add("store [NODE]", "Show storage usage by node, or list the blocks on one node", 0, 1,
		(*fsops.Ops).Storage)
	store.Long = storeText
	f.formatFlag(store)
	add("mv FROM TO", "Rename a file or directory", 2, 2, (*fsops.Ops).Move).Long = mvText
	rm := add("rm NAME…", "Remove files by name or glob pattern", 1, -1, (*fsops.Ops).Remove)
	rm.Long = rmText
	rm.Flags().BoolVarP(&f.ops.Recursive, "recursive", "r", false, "remove directories and their contents")
	rm.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "ignore files that do not exist")
	add("merge NAME", "Merge the small blocks created by appending to a file", 1, 1, (*fsops.Ops).Merge)
	check := add("check", "Verify all stored data and report damage", 0, 0, (*fsops.Ops).Check)
	check.Long = checkText
	check.Flags().BoolVar(&f.ops.Repair, "repair", false, "restore missing replicas immediately (requires --connect)")
	f.formatFlag(check)
	du := add("du [PATTERN]", "Show the disk usage of the store, files or directories", 0, 1, (*fsops.Ops).DiskUsage)
	du.Long = duText
	f.formatFlag(du)
	for _, sub := range []*cobra.Command{put, get} { // the put and get commands are always recursive
		sub.Flags().BoolP("recursive", "r", false, "ignored; accepted for compatibility with cp -r")
		if err := sub.Flags().MarkHidden("recursive"); err != nil {
			panic(err) // bug: the flag name is misspelled
		}
	}
	return cmd
}

func (f *fsFlags) formatFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.ops.Format, "format", "", "output format, such as table, csv or json")
}

func argumentRange(minArgs, maxArgs int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < minArgs || maxArgs >= 0 && len(args) > maxArgs {
			return usagef("usage: %s", cmd.UseLine())
		}
		return nil
	}
}

func newBackupCommands(c *commonFlags) []*cobra.Command {
	command := func(use, short, long string, least, most int, run fsAction) (*cobra.Command, *fsFlags) {
		f := &fsFlags{commonFlags: c, cluster: clusterFlags{std: c.std}}
		cmd := &cobra.Command{Use: use, Short: short, Long: long, Args: argumentRange(least, most), RunE: f.runner(run)}
		f.cluster.registerConnection(cmd.Flags(), storeConnectUsage)
		return cmd, f
	}
	backup, b := command("backup DIR", "Back up the file store to a directory, incrementally", backupText, 1, 1,
		(*fsops.Ops).Backup)
	backup.Flags().BoolVarP(&b.ops.Force, "force", "f", false, "overwrite a backup of a different store")
	backup.Flags().BoolVar(&b.ops.Repair, "check", false, "verify the entire backup and recopy damaged data")
	restore, f := command("restore DIR [PATTERN]", "Restore files from a backup into the file store", restoreText, 1, 2,
		(*fsops.Ops).Restore)
	f.ops.RestoreJobs = server.RestoreLocalJobs
	restore.Flags().BoolVarP(&f.ops.Force, "force", "f", false,
		"overwrite files that differ from the backup or cannot be read")
	restore.Flags().BoolVar(&f.ops.WholeCluster, "cluster", false, "also restore settings, tokens and continuous jobs")
	return []*cobra.Command{backup, restore}
}

type fsAction func(*fsops.Ops, context.Context, []string) error

func (f *fsFlags) runner(run fsAction) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := f.prepare(cmd); err != nil {
			return err
		}
		err := run(&f.ops, cmd.Context(), args)
		if f.ops.Cluster != nil {
			err = f.cluster.explain(cmd.Context(), err)
		}
		return err
	}
}

// prepare validates the flags and fills in f.ops.
func (f *fsFlags) prepare(cmd *cobra.Command) error {
	// Validate the flags now, rather than failing after an operation that may take hours.
	if err := cmp.Or(f.check(), stdio.CheckFormat(f.ops.Format)); err != nil {
		return err
	}
	f.ops.Embedded, f.ops.In, f.ops.Out, f.ops.ShowProgress = f.storeConfig(), f.std.in, f.std.printer(),
		f.showsProgress()
	clustered, err := f.cluster.usesCluster(cmd)
	if clustered {
		f.ops.Cluster = f.cluster.store
	}
	return err
}

// names returns shell completions for a file name in the store. It uses a short timeout when
// connecting to a cluster.
func (f *fsFlags) names(cmd *cobra.Command, word string) []string {
	if f.prepare(cmd) != nil {
		return nil
	}
	f.cluster.wait = completionTimeout
	return f.ops.Complete(cmd.Context(), word,
		slices.Contains([]string{"put", "get", "mv", "rm", "ls", "du"}, cmd.Name()))
}
