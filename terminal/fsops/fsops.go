// Package fsops implements the commands fs, backup and restore, for the embedded store and for a
// cluster's store alike. Each command is a method of Ops that takes the command's arguments.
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

// Ops holds the store to use and the options of a command.
type Ops struct {
	// Embedded configures the store that is used if Cluster is nil.
	Embedded sdfs.Config
	// Cluster connects to a cluster. The command closes the store, and then the client.
	Cluster func(context.Context) (*client.Client, *files.ClusterStore, error)

	In           io.Reader // the local file "-"
	Out          stdio.Printer
	ShowProgress bool

	// These are the flags of the same names.
	Format, From                   string
	Force, Long, Repair, Recursive bool
	// WholeCluster makes Restore bring back settings, tokens and jobs too.
	WholeCluster bool
}

func (f *Ops) show(t listing.Table) error { return f.Out.Table(t, f.Format) }

func (f *Ops) newEngine() *engine.Engine { return engine.New(engine.Config{Store: f.Embedded}) }

// startTransferLine shows the progress of a transfer, if progress is shown.
func (f *Ops) startTransferLine(what string, total int64) *progress.Transfer {
	if !f.ShowProgress {
		return nil
	}
	return progress.Start(f.Out.Err, what, total)
}
