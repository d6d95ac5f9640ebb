package engine

import (
	"fmt"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/errkind"
)

// ErrRestricted is wrapped by the error for a statement that ForbidPrograms or ForbidChanges
// disallows.
var ErrRestricted = errkind.Denied.New("not allowed")

// restrictions limit what a session may do. Each field is the reason shown in errors, or "" if the
// action is allowed.
type restrictions struct{ programs, changes string }

// ForbidPrograms makes TRANSFORM USING EXEC an error in this session. The reason is shown to the
// user.
func (s *Session) ForbidPrograms(reason string) { s.forbidden.programs = reason }

// ForbidChanges makes the session read-only: statements that write files, change tables, views or
// jobs, or run programs are errors. The reason is shown to the user.
func (s *Session) ForbidChanges(reason string) {
	s.forbidden = restrictions{programs: reason, changes: reason}
}

func (cat *catalog) checkMayRunPrograms() error {
	return cat.refuseFor(cat.session.forbidden.programs)
}

// HasChangedData reports whether the session has completed a statement of a script that changes
// files, tables, views or jobs. Such changes cannot be rolled back.
func (s *Session) HasChangedData() bool { return s.changedData }

func (cat *catalog) checkMayChange() error {
	cat.changesData = true
	return cat.refuseFor(cat.session.forbidden.changes)
}

// checkMayRunRemoteCode returns an error if a read-only session would send code to another system.
func (cat *catalog) checkMayRunRemoteCode(scans []connector.BoundedScan) error {
	for _, s := range scans {
		if option := registry.Lookup(s.Path).CodeOption; option != "" && s.Options.Custom[option] != "" {
			return cat.checkMayChange()
		}
	}
	return nil
}

// checkMayAdminister returns an error if the session may not change tables, views or jobs directly.
// The check is needed because a job's script runs with the server's own access to the store, and
// any writer can submit such a script without CREATE JOB.
func (cat *catalog) checkMayAdminister() error {
	if cat.session.job != nil {
		return cat.refuseFor("a job can contain only definitions and a query")
	}
	return cat.checkMayChange()
}

func (cat *catalog) refuseFor(reason string) error {
	if reason == "" {
		return nil
	}
	return cat.recordFault(fmt.Errorf("%w: %s", ErrRestricted, reason))
}
