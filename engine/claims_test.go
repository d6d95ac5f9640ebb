package engine_test

import (
	"encoding/hex"
	"errors"
	"math"
	"os"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// manyRows is a Parquet file with one row group that has 2^62 rows and no columns.
const manyRows = "504152311504191c4806736368656d611500001680808080808080808001191c190c160016808080808080808080013600140000280474657374190c003900000050415231"

// Rows that exist only in a file's metadata are counted immediately, without allocating memory.
func TestCountOfManyRows(t *testing.T) {
	t.Chdir(t.TempDir())
	data, err := hex.DecodeString(manyRows)
	if err == nil {
		err = os.WriteFile("many.parquet", data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	writeManyRows(t, "many.arrow")
	for src, want := range map[string]string{
		"AGGREGATE count(*) > 2000000000 AS many":        "many\ntrue\n",
		"TRANSFORM 1 AS one LIMIT 2":                     "one\n1\n1\n",
		"LIMIT 3 AGGREGATE count(*) AS n":                "n\n3\n",
		"TRANSFORM 7 AS n LIMIT 3 AGGREGATE sum(n) AS n": "n\n21\n",
	} {
		for _, file := range []string{"many.parquet", "many.arrow"} {
			for _, parallelism := range []int{1, 4} {
				got, err := enginetest.Run(t, engine.Config{Parallelism: parallelism, MemoryLimit: 100_000_000}, nil,
					"test", "FROM './"+file+"' "+src)
				if err != nil || got != want {
					t.Errorf("%s: %s: %q, %v; want %q", file, src, got, err, want)
				}
			}
		}
	}
}

// writeManyRows writes an Arrow file with one record batch that has the maximum number of rows and
// no columns.
func writeManyRows(t *testing.T, name string) {
	t.Helper()
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	schema := arrow.NewSchema(nil, nil)
	w, err := ipc.NewFileWriter(f, ipc.WithSchema(schema))
	if err == nil {
		err = w.Write(array.NewRecordBatch(schema, nil, math.MaxInt32))
	}
	if err == nil {
		err = errors.Join(w.Close(), f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}
