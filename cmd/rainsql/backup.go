package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs"
)

const backupText = `Copies all files of the file store, as they are at one moment, into the
folder DIR. The next backup to the same folder copies only what is new. What
was copied is read back from the disk. Until all is there, the folder keeps
the last backup. Files that cannot be read are listed, and the exit status is
1: the others are saved. The settings, tokens and continuous jobs of a cluster
are saved, too; tokens need the role admin.

The folder is a file store that can only be read: 'rainsql --data DIR' queries
it, and 'rainsql fs check --data DIR' reads all of it for damage.`

const restoreText = `Copies the files of a backup into the file store, all of them or those that
match PATTERN. Files that are there with the same content are left as they are,
so after an error the same command goes on. If others are there with different
content, nothing is copied without -f. Files of which the store has lost blocks
are restored; with -f all is read, and damaged ones are restored, too.

With --cluster the settings, tokens and continuous jobs of the backup come back
after its files. Jobs go on from where they were then. A cluster gets no other
files below system/, such as shipped logs, unless PATTERN begins with system/.`

func newBackupCommands(c *commonFlags) []*cobra.Command {
	command := func(use, short, long string, least, most int, run func(f *fsFlags, cmd *cobra.Command, args []string) error) (*cobra.Command, *fsFlags) {
		f := &fsFlags{commonFlags: c, cluster: clusterFlags{std: c.std}}
		cmd := &cobra.Command{Use: use, Short: short, Long: long, Args: argumentRange(least, most), RunE: func(cmd *cobra.Command, args []string) error { return run(f, cmd, args) }}
		f.cluster.registerConnection(cmd.Flags(), storeConnect)
		return cmd, f
	}
	backup, b := command("backup DIR", "Copy the whole file store into a folder, only what is new", backupText, 1, 1, (*fsFlags).backup)
	backup.Flags().BoolVarP(&b.force, "force", "f", false, "replace the backup of another store")
	backup.Flags().BoolVar(&b.repair, "check", false, "read all of the backup, and copy again what is damaged")
	restore, f := command("restore DIR [PATTERN]", "Copy the files of a backup into the file store", restoreText, 1, 2, (*fsFlags).restore)
	restore.Flags().BoolVarP(&f.force, "force", "f", false, "replace files that have other content or cannot be read")
	restore.Flags().BoolVar(&f.wholeCluster, "cluster", false, "also restore settings, tokens and continuous jobs")
	return []*cobra.Command{backup, restore}
}

func (f *fsFlags) backup(cmd *cobra.Command, args []string) error {
	dir := args[0]
	return f.with(cmd, func(ctx context.Context, s *fileStore) error {
		if err := f.refuseSameFolder(s, dir); err != nil {
			return err
		}
		began := time.Now()
		line := f.startTransferLine("backup", -1)
		report, err := sdfs.Backup(ctx, s.Store, sdfs.Config{Dir: dir}, sdfs.BackupOptions{Replace: f.force, Check: f.repair, Progress: line.Set})
		line.Close()
		if err == nil && s.client != nil {
			err = f.finishClusterBackup(ctx, s, dir, began, len(report.Damaged) == 0)
		} else if err == nil { // with -f the folder may have had the backup of a cluster
			if err = os.Remove(filepath.Join(dir, clusterBackupName)); errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		}
		if err != nil {
			return err
		}
		fmt.Fprintf(f.std.err, "%s, %s, of which %s were new\n", human.Count(int64(report.Files), "file"), human.Bytes(report.Bytes), human.Bytes(report.Copied))
		if len(report.Damaged) > 0 {
			fmt.Fprintln(f.std.err, "these cannot be read; the backup keeps the versions that it had of them:")
		}
		return f.showDamaged(report.Damaged)
	})
}

// finishClusterBackup saves what a cluster has beside its files, and has the cluster note the time if all files were saved.
func (f *fsFlags) finishClusterBackup(ctx context.Context, s *fileStore, dir string, began time.Time, complete bool) error {
	if err := saveCluster(ctx, s.client, dir, began, func(text string) { fmt.Fprintln(f.std.err, text) }); err != nil {
		return fmt.Errorf("the files are saved, but not the settings of the cluster: %w", err)
	}
	if !complete {
		return nil
	}
	at, err := s.client.Now(ctx)
	if err == nil {
		err = propose(ctx, s.client, state.RecordBackup(at))
	}
	if errors.Is(err, client.ErrDenied) { // servers of earlier versions take such entries from admins only
		return nil
	}
	return err
}

func (f *fsFlags) restore(cmd *cobra.Command, args []string) error {
	dir := args[0]
	if !sdfs.Exists(dir) {
		return fmt.Errorf("%s holds no backup", dir)
	}
	if f.wholeCluster && len(args) > 1 {
		return usagef("--cluster restores all files first: leave the pattern out")
	}
	saved, err := readClusterBackup(dir)
	if err != nil {
		return err
	}
	if f.wholeCluster && saved == nil {
		return fmt.Errorf("%s has no settings, tokens and jobs of a cluster", dir)
	}
	return f.with(cmd, func(ctx context.Context, s *fileStore) (err error) {
		if err := f.refuseSameFolder(s, dir); err != nil {
			return err
		}
		from, err := sdfs.Open(ctx, sdfs.Config{Dir: dir})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, from.Close()) }()
		o := sdfs.RestoreOptions{Replace: f.force}
		if len(args) > 1 {
			o.Pattern = args[1]
		}
		if f.wholeCluster && s.client == nil {
			return usagef("--cluster is for a cluster, which --connect names")
		}
		if s.remote != nil {
			o.Skip = func(name string) bool { return isClusterFile(name, o.Pattern) }
		}
		line := f.startTransferLine("restore", -1)
		o.Progress = line.Set
		report, err := s.Restore(ctx, from.Store, o)
		line.Close()
		if err != nil {
			return err
		}
		fmt.Fprintf(f.std.err, "%s restored, %s were there already\n", human.Count(int64(report.Files), "file"), human.Thousands(int64(report.Unchanged)))
		if f.force && report.Files > 0 && s.client != nil {
			if err := warnAboutExistingJobs(ctx, s.client, f.std.err); err != nil {
				return err
			}
		}
		if report.Files+report.Unchanged+len(report.Damaged) == 0 && o.Pattern != "" {
			return fmt.Errorf("no file of the backup matches %q", o.Pattern)
		}
		if f.wholeCluster && len(report.Damaged) > 0 {
			fmt.Fprintln(f.std.err, "settings, tokens and jobs are not restored, as these files cannot be read:")
		} else if f.wholeCluster {
			r := clusterRestorer{to: s, from: from.Store, saved: saved, report: func(format string, args ...any) { fmt.Fprintf(f.std.err, format+"\n", args...) }}
			if err := r.restore(ctx); err != nil {
				return err
			}
			fmt.Fprintf(f.std.err, "%s restored\n", saved.describe())
		} else if saved != nil && s.client != nil && o.Pattern == "" && len(saved.Tokens)+len(saved.Jobs) > 0 {
			fmt.Fprintf(f.std.err, "the backup also has %s: --cluster restores them\n", saved.describe())
		}
		return f.showDamaged(report.Damaged)
	})
}

// isClusterFile reports a file that a cluster keeps for itself and that is not asked for: the logs that are shipped go on, and the progress of a
// continuous job would pass for that of another.
func isClusterFile(name, pattern string) bool {
	return strings.HasPrefix(name, "system/jobs/") || strings.HasPrefix(name, "system/") && !strings.HasPrefix(pattern, "system/")
}

// showDamaged lists files that cannot be read, and so neither saved nor restored.
func (f *fsFlags) showDamaged(list []*sdfs.CorruptError) error {
	if len(list) == 0 {
		return nil
	}
	t := listing.NewTextTable("file", "fault")
	for _, e := range list {
		t.Add(e.File, e.Error())
	}
	if err := f.show(t); err != nil {
		return err
	}
	return errDamaged
}

// refuseSameFolder refuses to copy the embedded store into itself.
func (f *fsFlags) refuseSameFolder(s *fileStore, dir string) error {
	if s.embedded == nil {
		return nil
	}
	own, err := os.Stat(f.dataDir())
	if err != nil {
		return err
	}
	if other, err := os.Stat(dir); err == nil && os.SameFile(own, other) {
		return usagef("%s is the file store itself: name another folder", dir)
	}
	return nil
}
