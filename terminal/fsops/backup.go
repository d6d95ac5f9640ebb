package fsops

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs"
)

// Backup copies the store into a directory.
func (f *Ops) Backup(ctx context.Context, args []string) error {
	dir := args[0]
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		if err := f.refuseSameFolder(s, dir); err != nil {
			return err
		}
		began := time.Now()
		line := f.startTransferLine("backup", -1)
		report, err := sdfs.Backup(ctx, s.Store, sdfs.Config{Dir: dir}, sdfs.BackupOptions{Replace: f.Force, Check: f.Repair, Progress: line.Set})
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
		f.Out.Noticef("%s, %s, of which %s were new", human.Count(int64(report.Files), "file"), human.Bytes(report.Bytes), human.Bytes(report.Copied))
		if len(report.Damaged) > 0 {
			f.Out.Noticef("these cannot be read; the backup keeps the versions that it had of them:")
		}
		return f.showDamaged(report.Damaged)
	})
}

// finishClusterBackup saves what a cluster has beside its files, and has the cluster note the time if all files were saved.
func (f *Ops) finishClusterBackup(ctx context.Context, s *fileStore, dir string, began time.Time, complete bool) error {
	if err := saveCluster(ctx, s.client, dir, began, func(text string) { f.Out.Noticef("%s", text) }); err != nil {
		return fmt.Errorf("the files are saved, but not the settings of the cluster: %w", err)
	}
	if !complete {
		return nil
	}
	at, err := s.client.Now(ctx)
	if err == nil {
		err = admin.Propose(ctx, s.client, state.RecordBackup(at))
	}
	if errors.Is(err, client.ErrDenied) { // servers of earlier versions take such entries from admins only
		return nil
	}
	return err
}

// Restore copies the files of a backup into the store.
func (f *Ops) Restore(ctx context.Context, args []string) error {
	dir := args[0]
	if !sdfs.Exists(dir) {
		return fmt.Errorf("%s holds no backup", dir)
	}
	if f.WholeCluster && len(args) > 1 {
		return errkind.Usage.Errorf("--cluster restores all files first: leave the pattern out")
	}
	saved, err := readClusterBackup(dir)
	if err != nil {
		return err
	}
	if f.WholeCluster && saved == nil {
		return fmt.Errorf("%s has no settings, tokens and jobs of a cluster", dir)
	}
	return f.with(ctx, func(ctx context.Context, s *fileStore) (err error) {
		if err := f.refuseSameFolder(s, dir); err != nil {
			return err
		}
		from, err := sdfs.Open(ctx, sdfs.Config{Dir: dir})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, from.Close()) }()
		o := sdfs.RestoreOptions{Replace: f.Force}
		if len(args) > 1 {
			o.Pattern = args[1]
		}
		if f.WholeCluster && s.client == nil {
			return errkind.Usage.Errorf("--cluster is for a cluster, which --connect names")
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
		f.Out.Noticef("%s restored, %s were there already", human.Count(int64(report.Files), "file"), human.Thousands(int64(report.Unchanged)))
		if f.Force && report.Files > 0 && s.client != nil {
			if err := warnAboutExistingJobs(ctx, s.client, f.Out.Err); err != nil {
				return err
			}
		}
		if report.Files+report.Unchanged+len(report.Damaged) == 0 && o.Pattern != "" {
			return fmt.Errorf("no file of the backup matches %q", o.Pattern)
		}
		if f.WholeCluster && len(report.Damaged) > 0 {
			f.Out.Noticef("settings, tokens and jobs are not restored, as these files cannot be read:")
		} else if f.WholeCluster {
			r := clusterRestorer{to: s, from: from.Store, saved: saved, report: f.Out.Noticef}
			if err := r.restore(ctx); err != nil {
				return err
			}
			f.Out.Noticef("%s restored", saved.describe())
		} else if saved != nil && s.client != nil && o.Pattern == "" && len(saved.Tokens)+len(saved.Jobs) > 0 {
			f.Out.Noticef("the backup also has %s: --cluster restores them", saved.describe())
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
func (f *Ops) showDamaged(list []*sdfs.CorruptError) error {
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
	return admin.ErrProblems
}

// refuseSameFolder refuses to copy the embedded store into itself.
func (f *Ops) refuseSameFolder(s *fileStore, dir string) error {
	if s.embedded == nil {
		return nil
	}
	own, err := os.Stat(f.Embedded.Dir)
	if err != nil {
		return err
	}
	if other, err := os.Stat(dir); err == nil && os.SameFile(own, other) {
		return errkind.Usage.Errorf("%s is the file store itself: name another folder", dir)
	}
	return nil
}
