package engine_test

import (
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// The smallest values are found even after many row groups that contain only NaN.
func TestLeastBehindNaN(t *testing.T) {
	t.Chdir(t.TempDir())
	src := "FROM range(1500000) TRANSFORM CASE WHEN value < 700000 THEN 'nan'::FLOAT ELSE value::FLOAT END AS f INTO './f.parquet'; " +
		"FROM './f.parquet' SORT f LIMIT 3"
	got, err := enginetest.Run(t, engine.Config{Parallelism: 1}, nil, "test", src)
	if want := "f\n700000.0\n700001.0\n700002.0\n"; err != nil || got != want {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}
