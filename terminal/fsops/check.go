package fsops

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// faultTable returns an empty result table for fs check.
func faultTable() listing.Table {
	t := listing.NewTextTable("file", "block", "node", "disk_file")
	t.Column("offset", types.INT)
	t.Column("fault", types.STRING)
	t.Column("repaired", types.STRING)
	return t
}

// Check reads all stored data. It returns admin.ErrProblems if it found damage.
func (f *Ops) Check(ctx context.Context, _ []string) error {
	switch {
	case f.Cluster != nil:
		return f.withCluster(ctx, f.checkCluster)
	case f.Repair:
		return errkind.Usage.Errorf("--repair copies replicas from other nodes, so it requires a cluster; " +
			"specify one with --connect")
	}
	return f.checkEmbedded(ctx)
}

// checkEmbedded checks the embedded store, even if it is too damaged to open.
func (f *Ops) checkEmbedded(ctx context.Context) error {
	line := f.startTransferLine("check", -1)
	report, err := sdfs.CheckDir(ctx, f.Embedded)
	line.Close()
	if err != nil {
		return err
	}
	f.Out.Noticef("%s, %s, %s read; %s", human.Count(int64(report.Files), "file"), human.Count(report.Blocks, "block"),
		human.Bytes(report.Bytes), human.Count(int64(len(report.Faults)), "problem"))
	if len(report.Orphans) > 0 {
		f.Out.Noticef("found %s not referenced by the store; unreferenced files are removed the next time the "+
			"store is opened", human.Count(int64(len(report.Orphans)), "disk file"))
	}
	if len(report.Faults) == 0 {
		return nil
	}
	t := faultTable()
	for _, fault := range report.Faults {
		t.Add(fault.File, fault.Block, localNode, fault.Path, fault.Offset, fault.Reason, "no")
	}
	if err := f.show(t); err != nil {
		return err
	}
	return admin.ErrProblems
}

// checkCluster makes every node read all of its replicas.
func (f *Ops) checkCluster(ctx context.Context, s *fileStore) error {
	line := f.startTransferLine("check", -1)
	faults, report, err := s.remote.Check(ctx, f.Repair, line.Set)
	line.Close()
	if err != nil {
		return err
	}
	f.Out.Noticef("%s, %s, %s on %s, %s read; %s",
		human.Count(report.GetFiles(), "file"), human.Count(report.GetBlocks(), "block"),
		human.Count(report.GetCopies(), "intact replica"), human.Count(report.GetServers(), "node"),
		human.Bytes(report.GetBytes()),
		human.Count(int64(len(faults)), "problem"))
	if down := report.GetDown(); len(down) > 0 {
		f.Out.Noticef("skipped nodes that are down: %s", strings.Join(down, ", "))
	}
	if full := report.GetFull(); len(full) > 0 {
		f.Out.Noticef("these nodes are full, so new blocks are stored on other nodes: %s; free up disk space or "+
			"add a node", strings.Join(full, ", "))
	}
	if n := report.GetSurplus(); n > 0 {
		f.Out.Noticef("%s stored temporarily on other nodes, waiting to be copied to the assigned nodes",
			human.Count(n, "replica"))
	}
	if n := report.GetOrphans(); n > 0 {
		f.Out.Noticef("%s not referenced by any file when the check started; unreferenced replicas are removed "+
			"automatically", human.Count(n, "replica"))
	}
	if len(faults) == 0 {
		return nil
	}
	t := faultTable()
	left := 0
	for _, fault := range faults {
		repaired := "yes"
		if !fault.GetRepaired() {
			repaired = "no"
			left++
		}
		var block, path, off any
		if id := fault.GetBlock(); len(id) == len(namespace.BlockID{}) {
			block = namespace.BlockID(id)
		}
		if fault.GetPath() != "" {
			path, off = fault.GetPath(), fault.GetOffset()
		}
		t.Add(nullIfEmpty(fault.GetFile()), block, nullIfEmpty(fault.GetNode()), path, off, fault.GetReason(), repaired)
	}
	if err := f.show(t); err != nil {
		return err
	}
	if f.Repair && left == 0 {
		return nil
	}
	return admin.ErrProblems
}

func nullIfEmpty(s string) any {
	if s == "" {
		return nil
	}
	return s
}
