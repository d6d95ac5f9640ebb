package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
)

// checkSharing checks that the given number of tasks can write the target in the sink's sharing
// mode.
func (s *Sink) checkSharing(tasks int) error {
	isDir := strings.HasSuffix(s.Path, "/")
	possible := false
	switch s.Sharing {
	case "":
		possible = tasks == 1 && !isDir
	case connect.BySplit, connect.ByTask:
		possible = s.Options.CanBeWrittenInPieces() && !isDir
	case connect.InFolder:
		possible = isDir
	}
	if !possible || s.Sharing != "" && !registry.Lookup(s.Path).WorkersWrite {
		return fmt.Errorf("cannot write sink '%s' (%s) in %d tasks with sharing mode %q",
			s.Path, s.Options.Format, tasks, s.Sharing)
	}
	return nil
}
