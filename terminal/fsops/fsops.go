// Package fsops implements the fs, backup and restore commands for both the embedded store and a
// cluster's store. Each command is a method of Ops that takes the command's arguments.
package fsops

import (
	"context"
	"io"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/progress"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// Ops holds a command's store configuration and options.
type Ops struct {
	// Embedded configures the store that is used if Cluster is nil.
	Embedded sdfs.Config
	// Cluster connects to a cluster. The command closes the store and then the client when it is
	// done.
	Cluster func(context.Context) (*client.Client, *files.ClusterStore, error)

	In           io.Reader // read when the local file is "-"
	Out          stdio.Printer
	ShowProgress bool

	// These fields hold the command-line flags of the same names.
	Format, From                   string
	Force, Long, Repair, Recursive bool
	// WholeCluster makes Restore also restore settings, tokens and jobs.
	WholeCluster bool

	// RestoreJobs restores the jobs of 'rainsql serve' to the embedded store in dir, after all
	// other files. If it is nil, their files are restored like any others.
	RestoreJobs func(ctx context.Context, from, to *sdfs.Store, dir string, report func(string, ...any)) error
}

func (f *Ops) show(t listing.Table) error { return f.Out.Table(t, f.Format) }

func (f *Ops) newEngine() *engine.Engine { return engine.New(engine.Config{Store: f.Embedded}) }

// startTransferLine starts a progress line for a transfer. It returns nil if progress is disabled.
func (f *Ops) startTransferLine(what string, total int64) *progress.Transfer {
	if !f.ShowProgress {
		return nil
	}
	return progress.Start(f.Out.Err, what, total)
}
