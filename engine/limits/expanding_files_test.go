package limits_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

func objectWithKeys(n int, value string) string {
	members := make([]string, n)
	for i := range members {
		members[i] = fmt.Sprintf(`"k%d":%s`, i, value)
	}
	return "{" + strings.Join(members, ",") + "}"
}

func writeFile(t *testing.T, name, content string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func compressedZeros(t *testing.T, rows int) string {
	t.Helper()
	data := array.NewData(arrow.PrimitiveTypes.Int64, rows,
		[]*memory.Buffer{nil, memory.NewBufferBytes(make([]byte, 8*rows))}, nil, 0, 0)
	schema := arrow.NewSchema([]arrow.Field{{Name: "a", Type: data.DataType()}}, nil)
	var file strings.Builder
	w := ipc.NewWriter(&file, ipc.WithSchema(schema), ipc.WithZstd())
	if err := w.Write(array.NewRecordBatch(schema, []arrow.Array{array.MakeFromData(data)}, int64(rows))); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

// Each file must be readable if there is enough memory. Otherwise the query must fail with an error
// that names the limit.
func TestExpandingFilesCountAgainstBudget(t *testing.T) {
	// This file holds 24 million 'x' characters; pyarrow wrote it with zstd.
	parquet, err := os.ReadFile("testdata/long_value.parquet")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	writeFile(t, "long.parquet", string(parquet))
	writeFile(t, "long.csv", "a\n"+strings.Repeat("x", 5<<20)+"\n")
	writeFile(t, "sparse.jsonl", `{"a":[`+objectWithKeys(90, "1")+strings.Repeat(",{}", 10_000)+"]}\n")
	writeFile(t, "zeros.arrows", compressedZeros(t, 3<<20))
	for file, want := range map[string]int{
		"long.csv": 1, "sparse.jsonl": 1, "zeros.arrows": 3 << 20, "long.parquet": 1,
	} {
		query := "FROM './" + file + "' AGGREGATE count(a) AS n"
		if got := runWithLimit(t, 1<<30, query); got != fmt.Sprintf("n\n%d\n", want) {
			t.Errorf("%s: %s", file, got)
		}
		_, err := enginetest.Run(t, engine.Config{MemoryLimit: 3_000_000}, nil, "test", query)
		if err == nil || !strings.Contains(err.Error(), "needs more than memory_limit") ||
			strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s: got %v, want a memory error", file, err)
		}
	}
}

func TestColumnLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	for file, content := range map[string]string{
		"wide.csv":     strings.Repeat("a,", 100_000) + "a\n",
		"wide.jsonl":   objectWithKeys(100_001, "1") + "\n",
		"arrays.jsonl": "[" + strings.Repeat("1,", 100_000) + "1]\n",
	} {
		writeFile(t, file, content)
		_, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './"+file+"'")
		if err == nil || !strings.Contains(err.Error(), "exceeds the limit of 100000 columns") {
			t.Errorf("%s: got %.200v", file, err)
		}
	}
}

func TestObjectWithTooManyKeysIsJSON(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "keys.jsonl", `{"a":`+objectWithKeys(100_001, "7")+`,"b":{"c":1}}`+"\n")
	const query = "FROM './keys.jsonl' TRANSFORM typeof(a) AS t, a.k100000 AS last, b.c + 1 AS c"
	if got := runWithLimit(t, 1<<30, query); got != "t,last,c\nJSON,7,2\n" {
		t.Errorf("%.200s", got)
	}
}
