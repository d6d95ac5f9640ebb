package tails_test

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/test/syscalls"
)

// TestLocalTailOnFailingDisk fails each system call of a poll in turn, either once or persistently.
// A persistent failure must produce an error or a notice. Once the disk recovers, a poll must find
// all files.
func TestLocalTailOnFailingDisk(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"a.csv": "id\n1\n2\n", "b.csv": "id\n3\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	all := []string{"./a.csv 0-7", "./b.csv 0-5"}
	for _, exact := range []bool{true, false} {
		for at, calls := 1, 1; at <= calls; at++ {
			var notices []string
			tail, err := tails.NewLocalTail("./?.csv", of, exact, tails.Positions{},
				func(text string) { notices = append(notices, text) })
			if err != nil {
				t.Fatal(err)
			}
			look := func() (found []string, err error) {
				list, err := tail.FindNewRanges(t.Context())
				for _, r := range list {
					if r.From == r.To {
						continue // a file that could not be identified is treated as new
					}
					found = append(found, fmt.Sprintf("%s %d-%d", r.Name, r.From, r.To))
				}
				slices.Sort(found)
				return found, err
			}
			var found []string
			failed, lasting := "", at%2 == 0
			for range 2 {
				syscalls.Run(t, func(n int, name string) syscall.Errno {
					calls = max(calls, n)
					if n == at && failed == "" || failed == name && lasting {
						failed = name
						return syscall.EIO
					}
					return 0
				}, func() { found, err = look() })
				if err != nil {
					break
				}
			}
			if err == nil && len(notices) == 0 && lasting && !slices.Equal(found, all) {
				t.Errorf("exact ends: %t, call %d (%s) and those like it fail without a word", exact, at, failed)
			}
			if found, err := look(); err != nil || !slices.Equal(found, all) {
				t.Errorf("exact ends: %t, after call %d (%s): %q, %v", exact, at, failed, found, err)
			}
			if err := tail.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}
