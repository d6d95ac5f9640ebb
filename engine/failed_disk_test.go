package engine_test

import (
	"errors"
	"maps"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// failedDiskSetup creates the files that the scripts in TestFailedCallsOfDisk read and replace.
const failedDiskSetup = `
FROM range(40) TRANSFORM value AS n, value % 3 AS k, 'row ' || value AS s INTO 'in.csv';
FROM 'in.csv' INTO 'in.parquet'; FROM 'in.csv' INTO 'in.arrow'; FROM 'in.csv' INTO 'in.jsonl.gz';
FROM 'in.csv' FILTER n < 9 INTO 'more/{k}.csv';
FROM 'in.csv' FILTER n < 4 INTO 'out.csv'; FROM 'out.csv' INTO 'out.parquet';
FROM 'out.csv' INTO 'old/{k}.jsonl';
CREATE TABLE tab AS SELECT 1 AS n, 'one' AS s; CREATE VIEW few AS SELECT n, s FROM 'in.csv' WHERE n < 5;`

// TestFailedCallsOfDisk fails each disk operation of a script in turn. The script must either
// return that error and leave the files unchanged, or complete all of its work.
func TestFailedCallsOfDisk(t *testing.T) {
	prepared := prepareDisk(t, failedDiskSetup)
	before := mergePartFiles(contents(t, prepared.Restart(true, 0)))
	for _, text := range []string{
		"FROM 'in.csv' AGGREGATE count(*) AS n, sum(n) AS sum BY k SORT k",
		"FROM 'in.parquet' FILTER n > 3 TRANSFORM s SORT s; FROM 'in.arrow' AGGREGATE max(s) AS s",
		"FROM 'in.jsonl.gz' JOIN 'more/*.csv' AS m USING (n) TRANSFORM n, m.s SORT n",
		"FROM 'in.csv' INTO 'old/{k}.jsonl'",
		"FROM 'in.csv' TEE INTO 'out.csv' (mode = 'append') INTO 'out.parquet'",
		"FROM 'in.parquet' TEE INTO 'parts/' (format = 'csv') SORT n DESC INTO 'out.csv'",
		"SELECT s, count(*) AS n FROM few GROUP BY s ORDER BY s; SELECT sum(n) AS n FROM more",
		"CREATE TABLE made AS SELECT n, s FROM tab", "INSERT INTO tab (s) VALUES ('more')",
		"CREATE OR REPLACE VIEW few AS SELECT 1 AS one", "DROP VIEW few", "DROP TABLE old", "DESCRIBE tab",
		"SUMMARIZE 'in.csv'", "SELECT name, bytes FROM system.files ORDER BY name",
		"FROM 'in.csv' INTO 'out.csv' (key = n)", "FROM 'in.csv' TRANSFORM n, n * 2 AS m INTO 'in.csv'",
	} {
		t.Run(text, func(t *testing.T) {
			tasks := 2
			// Avoid parallelism for these scripts, because the row order or the sums would vary.
			if strings.Contains(text, "INSERT") || strings.Contains(text, "key") ||
				strings.Contains(text, "SUMMARIZE") {
				tasks = 1
			}
			// This helper runs the script with one failing operation, and returns the script's
			// output and the resulting files.
			outcome := func(at int) (calls int, out string, files map[string]string, err error) {
				disk := prepared.Restart(true, 0)
				cfg := Store(disk).Store
				cfg.CacheBytes, cfg.MemoryBytes = 1, 1 // disable the caches, so that all reads reach the disk
				store, err := sdfs.Open(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				from := disk.Ops()
				disk.SetHook(func(op disks.Op) (fault disks.Fault) {
					if op.N == from+at {
						fault.Err = syscall.EIO
					}
					return fault
				})
				mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
				defer mem.AssertSize(t, 0)
				e, h := engine.New(engine.Config{
					Files: store.Store, Alloc: mem, Parallelism: tasks, SplitBytes: 100,
				}), &recorder{}
				err = errors.Join(e.NewSession(nil).Run(t.Context(), "test.rql", text, h), e.Close())
				calls = disk.Ops() - from
				disk.SetHook(nil)
				_ = store.Close() // Close may fail after a failed write; the next process recovers
				return calls, h.String(), mergePartFiles(contents(t, disk.Restart(true, 0))), err
			}
			calls, wantOut, after, err := outcome(0)
			if err != nil {
				t.Fatal(err)
			}
			failed := 0
			for at := 1; at <= calls; at++ {
				_, out, files, err := outcome(at)
				switch {
				case err == nil && (out != wantOut || !maps.Equal(files, after)):
					t.Errorf("call %d of %d fails, and the script does not: %q, %v", at, calls, out, sizes(files))
				case err != nil && !strings.Contains(err.Error(), syscall.EIO.Error()):
					t.Errorf("call %d of %d: %v", at, calls, err)
				case err != nil && !maps.Equal(files, before) && !maps.Equal(files, after):
					t.Errorf("call %d of %d leaves half of the work: %v", at, calls, sizes(files))
				}
				if err != nil {
					failed++
				}
			}
			if failed == 0 && !maps.Equal(before, after) {
				t.Error("no failed call of a script that writes matters")
			}
		})
	}
}

// prepareDisk returns a disk on which the setup script has run.
func prepareDisk(t *testing.T, setup string) *disks.Disk {
	t.Helper()
	disk := disks.New()
	if err := script(disk, setup); err != nil {
		t.Fatal(err)
	}
	return disk.Restart(true, 0)
}
