package node

import (
	"context"
	"fmt"
	"strings"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// audit records in this server's log that a client removed, replaced or granted something. The
// server that received the request writes the record, regardless of the log level.
func (n *Node) audit(ctx context.Context, action string, fields ...zap.Field) {
	who, _ := ctx.Value(callerKey{}).(identity.Peer)
	n.auditAs(ctx, who.Name, action, fields...)
}

func (n *Node) auditAs(ctx context.Context, user, action string, fields ...zap.Field) {
	n.cfg.Audit.Info("audit", append([]zap.Field{
		zap.String("user", user), zap.String("from", n.originOf(ctx)), zap.String("action", action),
	}, fields...)...)
}

// maxAuditedFiles limits the number of file names in an audit record. Any further files are only
// counted.
const maxAuditedFiles = 1000

// auditEntry writes the audit records for an applied entry. The argument named before is the state
// just before the entry was applied.
func (n *Node) auditEntry(ctx context.Context, before *state.State, e state.Entry) {
	switch e.Kind {
	case state.Files:
		if !isHousekeeping(ctx) { // servers routinely replace their own files
			n.auditFiles(ctx, userName(ctx), before, e.Files)
		}
	case state.JobCommit:
		if j, ok := before.Job(e.Job); ok && j.EpochOf == 0 { // skip epochs, which routinely replace files
			n.auditFiles(ctx, j.User, before, e.Files)
		}
	case state.TokenAdd:
		n.audit(ctx, "add token", zap.String("token", e.Name), zap.String("role", e.Value))
	case state.TokenRemove:
		n.audit(ctx, "remove token", zap.String("token", e.Name))
	case state.Set:
		if !e.RecordsBackup() && !e.KeepsLoginKeys() {
			n.audit(ctx, "change setting", zap.String("setting", e.Name), zap.String("value", e.Value))
		}
	case state.Leave:
		name := e.Node.Short()
		if other, ok := before.Node(e.Node); ok {
			name = other.Name
		}
		n.audit(ctx, "remove node", zap.String("node", name))
	}
}

// Audit actions for file changes, in the order in which they are logged.
const (
	removeFiles  = "remove files"
	renameFiles  = "rename files"
	replaceFiles = "replace files"
	createFiles  = "create files"
	appendFiles  = "append to files"
)

// auditedAction returns the action name under which a change is audited, or "" if the change is not
// audited. Changes that destroy data are audited for all files. Other changes are audited only for
// protected files.
func auditedAction(before *state.State, change namespace.Entry) string {
	if file, ok := state.StreamStateFile(change.Name); ok && change.Kind != namespace.Rename {
		// A continuous query replaces its state and empties its outbox subdirectory in every epoch.
		if change.Kind != namespace.Remove || strings.Contains(file, "/") {
			return ""
		}
	}
	_, existed := before.Files().Get(change.Name)
	switch {
	case change.Kind == namespace.Remove:
		return removeFiles
	case change.Kind == namespace.Rename:
		return renameFiles
	case change.Kind == namespace.Replace && existed:
		return replaceFiles
	case !state.IsProtected(change.Name):
		return ""
	case change.Kind == namespace.Append || change.Kind == namespace.Merge:
		return appendFiles
	}
	return createFiles
}

// auditFiles writes one audit record for each kind of audited change in an entry.
func (n *Node) auditFiles(ctx context.Context, user string, before *state.State, e namespace.Entry) {
	parts := e.List
	if e.Kind != namespace.Commit {
		parts = []namespace.Entry{e}
	}
	changed := map[string][]string{}
	for _, part := range parts {
		action, name := auditedAction(before, part), part.Name
		if action == renameFiles {
			name = fmt.Sprintf("%s to %s", part.Name, part.To)
		}
		changed[action] = append(changed[action], name)
	}
	for _, action := range []string{removeFiles, renameFiles, replaceFiles, createFiles, appendFiles} {
		if names := changed[action]; len(names) > 0 {
			fields := []zap.Field{zap.Strings("files", names[:min(len(names), maxAuditedFiles)])}
			if more := len(names) - maxAuditedFiles; more > 0 {
				fields = append(fields, zap.Int("more", more))
			}
			n.auditAs(ctx, user, action, fields...)
		}
	}
}
