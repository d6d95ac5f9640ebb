package engine_test

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/test/objectstore"
)

// testConcurrentMoves starts six writers on an empty table. In every round, each writer moves the
// keys 0 to 2, which all writers share, to a new partition. It also adds one unique key.
func testConcurrentMoves(t *testing.T, table string, newEngine func() *engine.Engine) {
	const writers, rounds = 6, 2
	glob := strings.Replace(table, "{part}", "*", 1)
	for r := range rounds {
		var all sync.WaitGroup
		for w := range writers {
			e, n := newEngine(), r*writers+w
			all.Go(func() {
				wantResult(t, e, fmt.Sprintf(
					"FROM range(4) TRANSFORM if(value = 3, %d, value) AS id, %d AS part INTO '%s' (key = id)", 100+n, n, table), "")
			})
		}
		all.Wait()
		wantResult(t, newEngine(), "FROM '"+glob+"' AGGREGATE count(*) AS n, count(DISTINCT id) AS ids",
			fmt.Sprintf("n,ids\n%d,%[1]d\n", 3+(r+1)*writers))
	}
}

func TestConcurrentPartitionedUpserts(t *testing.T) {
	for _, table := range []string{
		"./t/{part}.csv", "./t/{part}/rows.parquet", "t/{part}.csv", "t/{part}/rows.parquet",
	} {
		t.Run(table, func(t *testing.T) {
			_, _, e, _ := outside(t)
			testConcurrentMoves(t, table, func() *engine.Engine { return e })
			if files, err := ask(t, e, "SHOW FILES"); err != nil || strings.Contains(files, ".rainsql") {
				t.Errorf("left in the store: %s, %v", files, err)
			}
			check(t, filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
				if strings.Contains(path, ".rainsql") {
					t.Errorf("left on the disk: %s", path)
				}
				return err
			}))
		})
	}
}

func TestS3ConcurrentPartitionedUpserts(t *testing.T) {
	onEachS3Server(t, func(t *testing.T, getenv func(string) string) {
		testConcurrentMoves(t, "s3://bucket/t/{part}.csv", func() *engine.Engine { return engineWith(t, getenv) })
	})
}

// A script is planned before it runs. If a partition is created after planning, the upsert has not
// read it, and must keep it.
func TestUpsertKeepsPartitionCreatedAfterPlanning(t *testing.T) {
	_, _, e, _ := outside(t)
	for _, dir := range []string{"./t/", "t/", "s3://b/t/"} {
		table := "'" + dir + "{part}.csv'"
		wantResult(t, e, "TRANSFORM 1 AS id, 'a' AS part INTO "+table, "")
		h := &afterFirstStatement{
			run: func() { wantResult(t, e, "FROM range(2, 4) TRANSFORM value AS id, 'b' AS part INTO "+table, "") },
		}
		check(t, e.NewSession(nil).Run(t.Context(), "test",
			"SELECT 1; TRANSFORM 2 AS id, 'c' AS part INTO "+table+" (key = id)", h))
		wantResult(t, e, "FROM '"+dir+"*.csv' SORT id", "id,part\n1,a\n2,c\n3,b\n")
	}
}

// Rows 1, 3 and 5 move between partitions in a cycle, row 7 moves to a new partition, and the table
// gains a column.
const (
	rowsBeforeMoves = "FROM range(1, 9) TRANSFORM value AS id, chr(97 + (value - 1) // 2) AS part, DATE '2026-01-31' AS day"
	movedRows       = "SELECT *, TIMESTAMP '2026-02-01 10:00:00' AS day, 1 AS v " +
		"FROM (VALUES (1, 'b'), (3, 'c'), (5, 'a'), (7, 'e')) AS t(id, part)"
	rowsAfterMoves = "id,part,v\n1,b,1\n2,a,\n3,c,1\n4,b,\n5,a,1\n6,c,\n7,e,1\n8,d,\n"
)

func TestS3PartitionedUpsertMovesRowsInCycle(t *testing.T) {
	onEachS3Server(t, func(t *testing.T, getenv func(string) string) {
		e := engineWith(t, getenv)
		wantResult(t, e, rowsBeforeMoves+" INTO 's3://bucket/{part}.csv'", "")
		wantResult(t, e, "FROM ("+movedRows+") INTO 's3://bucket/{part}.csv' (key = id)", "")
		wantResult(t, e, "FROM 's3://bucket/*.csv' TRANSFORM id, part, v SORT id", rowsAfterMoves)
	})
}

func TestS3PartitionedUpsertFailsAtEachWrite(t *testing.T) {
	for _, name := range []string{"{part}.csv", "{part}.jsonl.gz", "part={part}/rows.parquet"} {
		table, glob := "'s3://b/t/"+name+"'", "'s3://b/t/"+strings.Replace(name, "{part}", "*", 1)+"'"
		upsert := "SET timezone = 'Asia/Tokyo'; FROM (" + movedRows + ") INTO " + table + " (key = id)"
		for failing := int64(1); !t.Failed(); failing++ {
			s := objectstore.Start(t)
			var writesLeft atomic.Int64
			s.Before = func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
				if r.Method != http.MethodPut || strings.Contains(r.URL.Path, ".rainsql") || writesLeft.Add(-1) != 0 {
					return false, false
				}
				http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
				return true, false
			}
			e := engineWith(t, s.Getenv)
			wantResult(t, e, rowsBeforeMoves+" INTO "+table, "")
			writesLeft.Store(failing)
			_, err := ask(t, e, upsert)
			writesLeft.Store(0)
			if err == nil {
				if failing != 8 { // expect five final versions and two interim ones
					t.Errorf("%s: %d writes", name, failing-1)
				}
				break
			}
			if failing > 1 && !strings.Contains(err.Error(), "Run the same statement again") {
				t.Errorf("%s, write %d: %v", name, failing, err)
			}
			wantResult(t, e, "FROM "+glob+" AGGREGATE count(DISTINCT id) AS ids", "ids\n8\n")
			wantResult(t, e, upsert, "")
			wantResult(t, e, "FROM "+glob+" TRANSFORM id, part, v SORT id", rowsAfterMoves)
			if objects := s.Objects("b/"); len(objects) != 5 {
				t.Errorf("%s, write %d: %d objects", name, failing, len(objects))
			}
		}
	}
}

func TestS3PartitionedUpsertWithoutPermissionToLock(t *testing.T) {
	s := objectstore.Start(t)
	s.Before = func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		if answered = strings.Contains(r.URL.Path, ".rainsql"); answered {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		}
		return answered, false
	}
	wantResult(t, engineWith(t, s.Getenv), rowsBeforeMoves+" INTO 's3://b/{part}.csv'; FROM ("+movedRows+
		") INTO 's3://b/{part}.csv' (key = id); FROM 's3://b/*.csv' TRANSFORM id, part, v SORT id", rowsAfterMoves)
}

func TestUpsertIgnoresLockFileOfKilledWriter(t *testing.T) {
	_, _, e, _ := outside(t)
	check(t, os.WriteFile(".rainsql-upsert-lock", nil, 0o400))
	wantResult(t, e, "TRANSFORM 1 AS id, 'a' AS part INTO './{part}.csv' (key = id); FROM './a.csv'", "id,part\n1,a\n")
}
