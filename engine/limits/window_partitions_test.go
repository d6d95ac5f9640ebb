package limits_test

import (
	"path/filepath"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Each partition fits in memory_limit, but two do not, so the tasks must load them one at a time.
func TestWindowPartitionsThatOnlyFitAlone(t *testing.T) {
	file := "'" + filepath.Join(t.TempDir(), "rows.csv") + "'"
	query := `SELECT value AS id, value::STRING || repeat('x', 200) AS s FROM range(100000) INTO ` + file + `;
		SET memory_limit = 16MB;
		SELECT sum(r) AS total FROM (SELECT row_number() OVER (PARTITION BY id % 4 ORDER BY s DESC) AS r FROM ` + file + `)`
	got, err := enginetest.Run(t, engine.Config{Parallelism: 4}, nil, "q", query)
	if want := "total\n1250050000\n"; err != nil || got != want { // the sum is 4 × (1 + … + 25,000)
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
