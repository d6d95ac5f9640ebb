package engine_test

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/test/syscalls"
)

// TestLocalFilesOfOneMoment plans a query over two local files, and replaces both files at each
// system call of the planning in turn.
func TestLocalFilesOfOneMoment(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(ending, text string) {
		t.Helper()
		for _, name := range []string{"a.csv", "b.csv"} {
			check(t, errors.Join(os.WriteFile(name+ending, []byte(text), 0o600), os.Rename(name+ending, name)))
		}
	}
	for _, query := range []string{"FROM './a.csv' UNION ALL (FROM './b.csv')", "FROM './?.csv'"} {
		for at, calls := 1, 1; at <= calls; at++ {
			write(".old", "n\n1\n")
			called := ""
			syscalls.Run(t, func(n int, name string) syscall.Errno {
				calls = max(calls, n)
				if n == at {
					called = name
					write(".new", "n\n2\n")
				}
				return 0
			}, func() {
				out, err := enginetest.Run(t, engine.Config{Parallelism: 1}, nil, "test", query)
				if got := strings.Fields(out); err != nil || !isOfOneMoment(got) {
					t.Errorf("%s, replaced at call %d, %s: %q, %v", query, at, called, got, err)
				}
			})
		}
	}
}
