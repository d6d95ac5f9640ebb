package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/terminal/fsops"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// storeConnect describes --connect where a command also works on the embedded
// store.
const storeConnect = "HOST:PORT of one or more nodes of the cluster with the files (default $RAINSQL_CONNECT; if neither is set: the embedded store)"

// fsFlags are the flags of `rainsql fs`.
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
		Short: "Manage the files in the file store",
		Long: `The file store (SDFS) keeps files by name; a query reads and writes them by
their bare names: FROM 'logs/today.jsonl'. It is in the folder --data, for one
process at a time, or with --connect on a cluster.

A pattern has * ? [a-z] {a,b} within a part of a name, and ** across its parts.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usagef("fs has no command %q; 'rainsql fs --help' lists them", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	f.cluster.registerConnection(cmd.PersistentFlags(), storeConnect)
	add := func(use, short string, least, most int, run fsAction) *cobra.Command {
		sub := &cobra.Command{Use: use, Short: short, Args: argumentRange(least, most), RunE: f.runner(run)}
		cmd.AddCommand(sub)
		return sub
	}
	put := add("put LOCAL NAME", "Copy a local file or folder (- is standard input) into the store", 2, 2, (*fsops.Ops).Put)
	put.Long = putText
	put.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "replace a file of that name")
	get := add("get NAME LOCAL", "Copy a file or folder out of the store (- is standard output)", 2, 2, (*fsops.Ops).Get)
	get.Long = getText
	get.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "replace local files of that name")
	get.Flags().StringVar(&f.ops.From, "from", "", "read only the copies on this node; works without a majority of nodes")
	add("cat NAME…", "Write files to standard output", 1, -1, (*fsops.Ops).Cat)
	add("append LOCAL NAME", "Append a local file, or - for standard input, to a stored one", 2, 2, (*fsops.Ops).Append)
	add("multiappend NAME NODE=LOCAL…", "Append files from the disks of nodes, all at once", 2, -1, (*fsops.Ops).MultiAppend).Long = multiappendText
	ls := add("ls [PATTERN]", "List the files", 0, 1, (*fsops.Ops).List)
	ls.Flags().BoolVarP(&f.ops.Long, "long", "l", false, "show size, blocks and time")
	ls.Flags().StringVar(&f.ops.From, "from", "", "list the files as 'get --from' finds them; works without a majority of nodes")
	f.formatFlag(ls)
	f.formatFlag(add("stat NAME", "Describe a file", 1, 1, (*fsops.Ops).Stat))
	locate := add("locate NAME", "List the blocks of a file and where their copies are", 1, 1, (*fsops.Ops).Locate)
	locate.Long = locateText
	f.formatFlag(locate)
	store := add("store [NODE]", "List the nodes' storage, or the blocks on one node", 0, 1, (*fsops.Ops).Storage)
	store.Long = storeText
	f.formatFlag(store)
	add("mv FROM TO", "Rename a file or folder", 2, 2, (*fsops.Ops).Move).Long = mvText
	rm := add("rm NAME…", "Remove files; a pattern removes all that it matches", 1, -1, (*fsops.Ops).Remove)
	rm.Long = rmText
	rm.Flags().BoolVarP(&f.ops.Recursive, "recursive", "r", false, "remove folders with all files below them")
	rm.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "ignore files that do not exist")
	add("merge NAME", "Merge the small blocks that appends leave in a file", 1, 1, (*fsops.Ops).Merge)
	check := add("check", "Read all stored data and list what is damaged", 0, 0, (*fsops.Ops).Check)
	check.Long = checkText
	check.Flags().BoolVar(&f.ops.Repair, "repair", false, "restore missing copies at once (with --connect)")
	f.formatFlag(check)
	du := add("du [PATTERN]", "Show the size of the store, or of files and folders", 0, 1, (*fsops.Ops).DiskUsage)
	du.Long = duText
	f.formatFlag(du)
	for _, sub := range []*cobra.Command{put, get} { // which always copy all of a folder
		sub.Flags().BoolP("recursive", "r", false, "is accepted for those who are used to cp -r")
		if err := sub.Flags().MarkHidden("recursive"); err != nil {
			panic(err) // the flag is misspelt here
		}
	}
	return cmd
}

func (f *fsFlags) formatFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.ops.Format, "format", "", "table, csv, json, … as for queries")
}

func argumentRange(minArgs, maxArgs int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < minArgs || maxArgs >= 0 && len(args) > maxArgs {
			return usagef("write %s", cmd.UseLine())
		}
		return nil
	}
}

func newBackupCommands(c *commonFlags) []*cobra.Command {
	command := func(use, short, long string, least, most int, run fsAction) (*cobra.Command, *fsFlags) {
		f := &fsFlags{commonFlags: c, cluster: clusterFlags{std: c.std}}
		cmd := &cobra.Command{Use: use, Short: short, Long: long, Args: argumentRange(least, most), RunE: f.runner(run)}
		f.cluster.registerConnection(cmd.Flags(), storeConnect)
		return cmd, f
	}
	backup, b := command("backup DIR", "Copy the whole file store into a folder, only what is new", backupText, 1, 1, (*fsops.Ops).Backup)
	backup.Flags().BoolVarP(&b.ops.Force, "force", "f", false, "replace the backup of another store")
	backup.Flags().BoolVar(&b.ops.Repair, "check", false, "read all of the backup, and copy again what is damaged")
	restore, f := command("restore DIR [PATTERN]", "Copy the files of a backup into the file store", restoreText, 1, 2, (*fsops.Ops).Restore)
	restore.Flags().BoolVarP(&f.ops.Force, "force", "f", false, "replace files that have other content or cannot be read")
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

// prepare checks the flags and completes f.ops.
func (f *fsFlags) prepare(cmd *cobra.Command) error {
	if err := cmp.Or(f.check(), stdio.CheckFormat(f.ops.Format)); err != nil { // before a check of hours
		return err
	}
	f.ops.Embedded, f.ops.In, f.ops.Out, f.ops.ShowProgress = f.storeConfig(), f.std.in, f.std.printer(), f.showsProgress()
	clustered, err := f.cluster.isClusterMeant(cmd)
	if clustered {
		f.ops.Cluster = f.cluster.store
	}
	return err
}

// names completes a name in the store, without waiting long for a cluster.
func (f *fsFlags) names(cmd *cobra.Command, word string) []string {
	if f.prepare(cmd) != nil {
		return nil
	}
	f.cluster.wait = tabTime
	return f.ops.Complete(cmd.Context(), word, slices.Contains([]string{"put", "get", "mv", "rm", "ls", "du"}, cmd.Name()))
}
