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
		if err := f.rejectSameDir(s, dir); err != nil {
			return err
		}
		began := time.Now()
		line := f.startTransferLine("backup", -1)
		report, err := sdfs.Backup(ctx, s.Store, sdfs.Config{Dir: dir},
			sdfs.BackupOptions{Replace: f.Force, Check: f.Repair, Progress: line.Set})
		line.Close()
		if err == nil && s.client != nil {
			err = f.finishClusterBackup(ctx, s, dir, began, len(report.Damaged) == 0)
		} else if err == nil { // with -f, the directory may previously have held a cluster backup
			if err = os.Remove(filepath.Join(dir, clusterBackupName)); errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		}
		if err != nil {
			return err
		}
		f.Out.Noticef("backed up %s, %s (%s new)",
			human.Count(int64(report.Files), "file"), human.Bytes(report.Bytes), human.Bytes(report.Copied))
		if len(report.Damaged) > 0 {
			f.Out.Noticef("the following files cannot be read; the backup keeps any earlier versions of them:")
		}
		return f.showDamaged(report.Damaged)
	})
}

// finishClusterBackup saves the cluster's settings, tokens and jobs. If all files were saved, it
// also records the backup time in the cluster.
func (f *Ops) finishClusterBackup(ctx context.Context, s *fileStore, dir string, began time.Time, complete bool) error {
	if err := saveCluster(ctx, s.client, dir, began, func(text string) { f.Out.Noticef("%s", text) }); err != nil {
		return fmt.Errorf("the files were saved, but the cluster settings were not: %w", err)
	}
	if !complete {
		return nil
	}
	at, err := s.client.Now(ctx)
	if err == nil {
		err = admin.Propose(ctx, s.client, state.RecordBackup(at))
	}
	if errors.Is(err, client.ErrDenied) { // older servers accept this entry only from admins
		return nil
	}
	return err
}

// Restore copies the files of a backup into the store.
func (f *Ops) Restore(ctx context.Context, args []string) error {
	dir := args[0]
	if !sdfs.Exists(dir) {
		return fmt.Errorf("%s does not contain a backup", dir)
	}
	if f.WholeCluster && len(args) > 1 {
		return errkind.Usage.Errorf("--cluster restores all files and cannot be used with a pattern")
	}
	saved, err := readClusterBackup(dir)
	if err != nil {
		return err
	}
	if f.WholeCluster && saved == nil {
		return fmt.Errorf("%s does not contain cluster settings, tokens or jobs", dir)
	}
	return f.with(ctx, func(ctx context.Context, s *fileStore) (err error) {
		if err := f.rejectSameDir(s, dir); err != nil {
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
			return errkind.Usage.Errorf("--cluster requires a cluster; specify one with --connect")
		}
		if s.remote != nil {
			o.Skip = func(name string) bool { return isClusterFile(name, o.Pattern) }
		} else if f.RestoreJobs != nil {
			o.Skip = func(name string) bool { // a restored job must not share the original's replication slot
				return strings.HasPrefix(name, "system/jobs/local/") ||
					strings.HasPrefix(name, "system/jobs/resources/")
			}
		}
		line := f.startTransferLine("restore", -1)
		o.Progress = line.Set
		report, err := s.Restore(ctx, from.Store, o)
		line.Close()
		if err != nil {
			return err
		}
		f.Out.Noticef("%s restored, %s already present",
			human.Count(int64(report.Files), "file"), human.Thousands(int64(report.Unchanged)))
		if s.remote == nil && f.RestoreJobs != nil && o.Pattern == "" && len(report.Damaged) == 0 {
			if err := f.RestoreJobs(ctx, from.Store, s.Store, f.Embedded.Dir, f.Out.Noticef); err != nil {
				return err
			}
		}
		if f.Force && report.Files > 0 && s.client != nil {
			if err := warnAboutExistingJobs(ctx, s.client, f.Out.Err); err != nil {
				return err
			}
		}
		if report.Files+report.Unchanged+len(report.Damaged) == 0 && o.Pattern != "" {
			return fmt.Errorf("no file in the backup matches %q", o.Pattern)
		}
		if f.WholeCluster && len(report.Damaged) > 0 {
			f.Out.Noticef("settings, tokens and jobs were not restored because the following files cannot be read:")
		} else if f.WholeCluster {
			r := clusterRestorer{to: s, from: from.Store, saved: saved, report: f.Out.Noticef}
			if err := r.restore(ctx); err != nil {
				return err
			}
			f.Out.Noticef("%s restored", saved.describe())
		} else if saved != nil && s.client != nil && o.Pattern == "" && len(saved.Tokens)+len(saved.Jobs) > 0 {
			f.Out.Noticef("the backup also contains %s; use --cluster to restore them", saved.describe())
		}
		return f.showDamaged(report.Damaged)
	})
}

// isClusterFile reports whether name is a system file that restore should skip. Job state is always
// skipped, since it could be mistaken for another job's state. Other system files, such as shipped
// logs, are still being written, so they are skipped unless the pattern starts with system/.
func isClusterFile(name, pattern string) bool {
	return strings.HasPrefix(name, "system/jobs/") ||
		strings.HasPrefix(name, "system/") && !strings.HasPrefix(pattern, "system/")
}

// showDamaged lists the unreadable files and returns admin.ErrProblems if there are any.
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

// rejectSameDir returns an error if dir is the embedded store's own directory.
func (f *Ops) rejectSameDir(s *fileStore, dir string) error {
	if s.embedded == nil {
		return nil
	}
	own, err := os.Stat(f.Embedded.Dir)
	if err != nil {
		return err
	}
	if other, err := os.Stat(dir); err == nil && os.SameFile(own, other) {
		return errkind.Usage.Errorf("%s is the file store itself; specify a different directory", dir)
	}
	return nil
}
