package prompt

import (
	"io"

	"github.com/rainsql/rainsql/terminal/pager"
)

// headLines is the height of a table header: a border, the names, the types and a separator.
const headLines = 4

// page starts a pager for one result. It returns nil if no pager is available.
func (s *Shell) page() io.WriteCloser {
	header := headLines
	if s.display.Expanded { // expanded output has no header
		header = 0
	}
	if p := pager.Start(s.program, s.cfg.Screen, s.cfg.Aside, header); p != nil {
		return p
	}
	return nil
}
