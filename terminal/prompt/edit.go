package prompt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// edit implements \e, which opens the unfinished statement, or else the last one, in an editor. The
// edited text is placed at the prompt, where Enter runs it.
func (s *Shell) edit(ctx context.Context, argument string) error {
	if argument != "" {
		return errors.New(`\e takes no arguments; it edits the current or last statement`)
	}
	dir, err := os.MkdirTemp("", "rainsql-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // best-effort cleanup
	file := filepath.Join(dir, "query.rql")
	if err := os.WriteFile(file, []byte(strings.TrimRight(cmp.Or(s.open, s.last), "\n")+"\n"), 0o600); err != nil {
		return err
	}
	program := cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), "vi")
	if err := s.system(ctx, program+" '"+strings.ReplaceAll(file, "'", `'\''`)+"'"); err != nil {
		return fmt.Errorf("cannot run the editor (set VISUAL or EDITOR to choose one): %w", err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	s.edited = strings.TrimRight(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n")
	return nil
}
